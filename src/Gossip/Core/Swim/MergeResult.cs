namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>The result of merging another node's state.</summary>
internal enum MergeResult
{
    Merged,

    /// <summary>The combined protocol version ranges of both sides exclude some member.</summary>
    IncompatibleVersions,

    /// <summary>The pool's policy rejected the merge.</summary>
    Rejected,
}
