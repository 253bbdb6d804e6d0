using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Commands;

/// <summary>A write request that may have to wait on the leader for conflicting writes.</summary>
public abstract record OrderedWrite
{
    /// <summary>
    /// Canceled when the caller has closed its connection, or only its sending side. The leader may then drop the write while it waits, but
    /// no agent aborts it, because the caller may still read the reply.
    /// </summary>
    [Field(Internal = true)]
    public CancellationToken CallerLeft { get; set; }
}
