namespace Consul.Fast.Gossip.Membership;

/// <summary>The agent's view of a gossip pool. Thread safe.</summary>
public interface IMembership
{
    /// <summary>The local member.</summary>
    Member Local { get; }

    /// <summary>All members, including the local one. Each change produces a new list.</summary>
    MemberList Members { get; }

    /// <summary>Returns whether a member responds at its address, regardless of its status in this view.</summary>
    Task<bool> PingAsync(Member member) => Task.FromResult(false);

    /// <summary>Merges the member lists of the other servers that respond into this view.</summary>
    Task RefreshAsync() => Task.CompletedTask;
}
