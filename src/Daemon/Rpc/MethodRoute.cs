namespace Consul.Fast.Daemon.Rpc;

/// <summary>Which servers may handle an RPC.</summary>
internal enum MethodRoute
{
    /// <summary>A write. Handled only by the leader, and retried only if it definitely had no effect.</summary>
    Write,

    /// <summary>Handled by the leader, or by any server if stale reads are allowed.</summary>
    Read,

    /// <summary>Handled by the leader even if stale reads are allowed, because only the leader has the data.</summary>
    ReadOfLeader,

    /// <summary>Handled by any server in the target datacenter.</summary>
    Datacenter,

    /// <summary>Handled by any server, regardless of the target datacenter.</summary>
    Anywhere,
}
