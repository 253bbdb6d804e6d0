using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Gossip.Node;

/// <summary>A pool event. The events of one member, and all user events, are delivered in the order in which they happened.</summary>
public abstract record PoolEvent;

public enum MemberEventKind
{
    Join,
    Leave,
    Failed,
    Update,

    /// <summary>The member was removed from the member list.</summary>
    Reap,
}

/// <summary>
/// A change of a member. A reader that falls behind may receive only a member's latest event, so it must not rely on the earlier ones.
/// </summary>
/// <param name="Member">The member's state after the event.</param>
public sealed record MemberEvent(MemberEventKind Kind, Member Member) : PoolEvent
{
    /// <summary>False if the member has failed, has left or was reaped.</summary>
    public bool IsPresent => Kind is MemberEventKind.Join or MemberEventKind.Update;
}

/// <param name="LTime">Lamport time.</param>
/// <param name="CanCoalesce">Whether a newer event with the same name may replace older ones.</param>
public sealed record UserPoolEvent(ulong LTime, string Name, ReadOnlyMemory<byte> Payload, bool CanCoalesce) : PoolEvent;

/// <summary>An incoming query, which the local node may respond to once.</summary>
/// <param name="From">Name of the node that sent it.</param>
public sealed record QueryPoolEvent(ulong LTime, string Name, ReadOnlyMemory<byte> Payload, string From) : PoolEvent
{
    internal Func<ReadOnlyMemory<byte>, Task<string?>> Responder { get; init; } = static _ => Task.FromResult<string?>("not open");

    /// <summary>Sends the response. Returns null on success, or an error if the response is too late, a duplicate or too large.</summary>
    public Task<string?> RespondAsync(ReadOnlyMemory<byte> payload) => Responder(payload);
}

/// <summary>The local node refuted a message about itself, such as that it is suspect or dead.</summary>
public sealed record RefutedEvent : PoolEvent;

/// <summary>The local node lost a name conflict vote and must shut down.</summary>
public sealed record NameLostEvent : PoolEvent;
