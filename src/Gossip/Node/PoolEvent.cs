using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Gossip.Node;

/// <summary>A pool event. Events are delivered in the order in which the local node observed them.</summary>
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

/// <param name="Member">The member's state after the event.</param>
public sealed record MemberEvent(MemberEventKind Kind, Member Member) : PoolEvent;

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

/// <summary>The local node lost a name conflict vote and must shut down.</summary>
public sealed record NameLostEvent : PoolEvent;
