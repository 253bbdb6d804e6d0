using System.Security.Cryptography;
using Consul.Fast.Storage.Commands;

namespace Consul.Fast.Daemon.Rpc;

/// <summary>
/// Tracks the attempts of one RPC. If the RPC is a write with a <see cref="WriteId"/>, the servers apply it at most once, so it is retried
/// even if its outcome is unknown. Other RPCs are unaffected.
/// </summary>
internal struct WriteRetry(WriteId? id, TimeProvider time)
{
    private const string ForwardingInterrupted =
        "the outcome of the write is unknown, because an attempt to forward it to another datacenter was interrupted";

    /// <summary>Distinguishes the IDs of this process from those of all others.</summary>
    private static readonly Lazy<ulong> s_process = new(static () => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))));

    private static ulong s_count;

    private readonly long _start = id is null ? 0 : time.GetTimestamp();
    private string? _unknownOutcome;

    public readonly bool HasId => id is not null;

    /// <summary>Returns a copy of a write with a new ID.</summary>
    public static TRequest AddId<TRequest>(IIdentifiedWrite write) =>
        (TRequest)write.WithWriteId(new WriteId { High = s_process.Value, Low = Interlocked.Increment(ref s_count) });

    /// <summary>
    /// Prepares an RPC for another datacenter, which may not retain results. A write loses the ID that an agent added, so it fails if an
    /// earlier attempt may have been applied. Only a server knows which writes belong to the primary datacenter.
    /// </summary>
    /// <returns>The error, or null.</returns>
    public static string? LeaveDatacenter<TRequest>(ref TRequest request)
    {
        if (request is not IIdentifiedWrite { WriteId: { HasKey: false } automatic } write) return null;
        request = (TRequest)write.WithWriteId(null);
        return automatic.MayBeApplied ? ForwardingInterrupted : null;
    }

    /// <summary>Starts the hold timeout. For a write with an ID, it outlasts an election.</summary>
    /// <param name="extraHolds">The further timeouts of any other RPC.</param>
    public readonly HoldTimer StartHold(TimeSpan hold, int extraHolds) =>
        new(hold, time, extension: (HasId ? HoldTimer.ElectionHolds : extraHolds) * hold);

    /// <summary>Records a failed attempt. Returns whether the write's ID allows a retry.</summary>
    public bool Allows(RpcOutcome outcome, string error)
    {
        Record(outcome, error);
        return HasId && RetryRule.AllowsWithId(outcome, error);
    }

    /// <summary>Records a failed attempt.</summary>
    public void Record(RpcOutcome outcome, string error)
    {
        if (!HasId || !RetryRule.IsOutcomeUnknown(outcome, error)) return;
        // An earlier release may report a leader's rejection after an attempt with an unknown outcome. Any other error takes precedence.
        if (_unknownOutcome is null || RetryRule.IsLeaderRejection(_unknownOutcome)) _unknownOutcome = error;
    }

    /// <summary>Records an attempt that <see cref="OverdueWatch"/> canceled. Its server may still run it.</summary>
    public void NoteAbandoned()
    {
        if (HasId) _unknownOutcome = RpcErrors.MakingCallPrefix + RpcErrors.EndOfFile;
    }

    /// <summary>Returns the request for the next attempt. Its age lets the servers reject a retry that they may not recognize.</summary>
    public readonly TRequest Renew<TRequest>(TRequest request) => id is null ? request
        : (TRequest)((IIdentifiedWrite)request!).WithWriteId(id with
        {
            Age = id.Age + 1 + (long)time.GetElapsedTime(_start).TotalMilliseconds,
            MayBeApplied = id.MayBeApplied || _unknownOutcome is not null,
        });

    /// <summary>
    /// Returns the final result. If an attempt may have been applied, the error must not tell the caller that repeating the write is safe.
    /// </summary>
    public readonly RpcResult<TReply> Fail<TReply>(string error) =>
        RpcResult<TReply>.Fail(_unknownOutcome is not null && RetryRule.ImpliesNoEffect(error) ? _unknownOutcome : error);
}
