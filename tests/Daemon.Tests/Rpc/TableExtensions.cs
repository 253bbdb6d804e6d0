using Consul.Fast.Daemon.Rpc;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>Exposes test-defined RPC handlers in place of a server's.</summary>
internal static class TableExtensions
{
    /// <summary>Exposes the table as RPC services, without snapshot support.</summary>
    public static RpcServices AsServices(this MethodTable table) => new(table, snapshots: null!);

    public static RpcRegistry AsRegistry(this MethodTable table) => table.OnWire(table.AsServices(), TimeProvider.System);
}
