namespace Consul.Fast.Daemon.Rpc;

/// <summary>Which servers may handle an RPC.</summary>
internal enum MethodRoute
{
    /// <summary>Handled by the leader, or by any server if stale reads are allowed.</summary>
    Read,

    /// <summary>Handled by the leader even if stale reads are allowed: a write, or a read of data that only the leader has.</summary>
    Leader,

    /// <summary>Handled by any server in the target datacenter.</summary>
    Datacenter,

    /// <summary>Handled by any server, regardless of the target datacenter.</summary>
    Anywhere,
}
