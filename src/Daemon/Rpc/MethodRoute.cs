namespace Consul.Fast.Daemon.Rpc;

/// <summary>Where a call may be answered.</summary>
internal enum MethodRoute
{
    /// <summary>Changes something: by the leader alone, and repeated only when it certainly had no effect.</summary>
    Write,

    /// <summary>By the leader, or by any server when a stale answer will do.</summary>
    Read,

    /// <summary>By the leader even when a stale answer would do: no other server knows it.</summary>
    ReadOfLeader,

    /// <summary>By any server of the datacenter.</summary>
    Datacenter,

    /// <summary>By any server, whatever datacenter is named.</summary>
    Anywhere,
}
