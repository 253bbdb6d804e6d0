using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Leader;

internal enum LeaderEventKind
{
    /// <summary>A timer tick.</summary>
    Tick,
    Gained,
    Reestablish,
    MemberChanged,
}

/// <param name="Done">Completed with the error of a <see cref="LeaderEventKind.Reestablish"/>, or null on success.</param>
/// <param name="Member">The member that a <see cref="LeaderEventKind.MemberChanged"/> event refers to.</param>
/// <param name="IsReap">Whether the member was reaped from the pool.</param>
/// <param name="Leadership">For <see cref="LeaderEventKind.Gained"/>, cancelled when that leadership is lost.</param>
internal readonly record struct LeaderEvent(
    LeaderEventKind Kind,
    TaskCompletionSource<string?>? Done = null,
    Member? Member = null,
    bool IsReap = false,
    CancellationToken Leadership = default);
