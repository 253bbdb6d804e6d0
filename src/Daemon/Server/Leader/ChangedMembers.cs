using Consul.Fast.Gossip.Membership;

namespace Consul.Fast.Daemon.Server.Leader;

/// <param name="IsReap">Whether the member was reaped from the pool.</param>
internal readonly record struct ChangedMember(Member Member, bool IsReap);

/// <summary>The members that wait to be reconciled, each with its latest change. Thread safe.</summary>
internal sealed class ChangedMembers
{
    private readonly Lock _gate = new();
    private OrderedDictionary<string, ChangedMember> _changes = new(StringComparer.Ordinal);

    /// <returns>True if no other member was waiting.</returns>
    public bool Add(ChangedMember change)
    {
        lock (_gate)
        {
            bool wasEmpty = _changes.Count == 0;
            _changes[change.Member.Name] = change;
            return wasEmpty;
        }
    }

    /// <summary>Removes all changes, and returns them in the order in which their members first changed.</summary>
    public IEnumerable<ChangedMember> TakeAll()
    {
        lock (_gate)
        {
            IEnumerable<ChangedMember> taken = _changes.Values;
            _changes = new(StringComparer.Ordinal);
            return taken;
        }
    }
}
