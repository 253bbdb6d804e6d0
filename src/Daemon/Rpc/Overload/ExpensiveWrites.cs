using Consul.Fast.Daemon.Rpc.Overload.Core;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc.Overload;

/// <summary>Selects the writes that are large enough to delay other writes in the Raft log.</summary>
internal static class ExpensiveWrites
{
    /// <summary>The total size of the values from which a write is expensive.</summary>
    public const int ValueBytesMin = 128 * 1024;

    /// <summary>Returns the cost of a write that has to queue, otherwise null.</summary>
    /// <param name="datacenter">The local datacenter. A write to another one queues on its servers.</param>
    public static RequestCost? Predict(IDatacenterRequest request, string datacenter) =>
        MeasureValues(request) is >= ValueBytesMin and long bytes && (request.Datacenter.Length == 0 || request.Datacenter == datacenter)
            ? new RequestCost(RequestKind.Write, bytes) : null;

    private static long MeasureValues(IDatacenterRequest request)
    {
        if (request is KvsRequest write) return write.DirEnt.Value?.Length ?? 0;
        if (request is not TxnRequest { Ops: var operations }) return 0;
        long bytes = 0;
        for (int i = 0; i < operations.Count; i++) bytes += operations[i].Kv?.DirEnt.Value?.Length ?? 0;
        return bytes;
    }
}
