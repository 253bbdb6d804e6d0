using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Answers that a test gives, in the places of a server's.</summary>
internal static class TableExtensions
{
    /// <summary>Without archives.</summary>
    public static RpcServices AsServices(this MethodTable table) => new(table, snapshots: null!);

    public static RpcRegistry AsRegistry(this MethodTable table) => table.OnWire(table.AsServices());
}
