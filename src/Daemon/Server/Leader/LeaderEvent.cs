namespace Consul.Fast.Daemon.Server.Leader;

internal enum LeaderEventKind
{
    /// <summary>A timer tick.</summary>
    Tick,
    Gained,
    Reestablish,

    /// <summary>There are new <see cref="ChangedMembers"/>.</summary>
    MembersChanged,
}

/// <param name="Done">Completed with the error of a <see cref="LeaderEventKind.Reestablish"/>, or null on success.</param>
/// <param name="Leadership">For <see cref="LeaderEventKind.Gained"/>, cancelled when that leadership is lost.</param>
internal readonly record struct LeaderEvent(
    LeaderEventKind Kind,
    TaskCompletionSource<string?>? Done = null,
    CancellationToken Leadership = default);
