using Consul.Fast.Gossip.Core.Members;
using Consul.Fast.Gossip.Core.Messages;

namespace Consul.Fast.Gossip.Core.Swim;

/// <summary>
/// Tracks nodes that announced a new address while their known address is still considered alive. A claim is accepted if the known address
/// fails soon afterwards. Only the latest claim per name is retained. At capacity the oldest claim is dropped, since claims are repeated.
/// </summary>
internal sealed class AddressClaims
{
    private const int CountMax = 64;

    /// <summary>
    /// Claims expire, because alive messages from before an earlier move may circulate for a while and must not later count as a new move.
    /// </summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(30);

    private readonly List<Claim> _claims = [];

    public void Keep(in Alive alive, TimeSpan now)
    {
        bool isChecked = Remove(alive.Node.Span) is { IsChecked: true } before && before.Node.Address == alive.Addr;
        if (_claims.Count == CountMax) _claims.RemoveAt(0);
        _claims.Add(new Claim(NodeIdentity.From(alive), alive.Incarnation, now) { IsChecked = isChecked });
    }

    public bool Has(ReadOnlySpan<byte> name)
    {
        foreach (Claim claim in _claims)
        {
            if (name.SequenceEqual(claim.Node.Name)) return true;
        }

        return false;
    }

    /// <summary>Gets the name of a claim whose old address has not been probed yet. Each claim is returned only once.</summary>
    public bool TryCheck(out ReadOnlyMemory<byte> name)
    {
        foreach (Claim claim in _claims)
        {
            if (claim.IsChecked) continue;
            claim.IsChecked = true;
            name = claim.Node.Name;
            return true;
        }

        name = default;
        return false;
    }

    /// <summary>Removes and returns the claim for a name. Returns false if there is none or it has expired.</summary>
    public bool TryTake(ReadOnlySpan<byte> name, TimeSpan now, out Alive alive)
    {
        alive = default;
        if (_claims.Count == 0 || Remove(name) is not { } claim || now - claim.MadeAt > s_lifetime) return false;
        alive = claim.Node.ToAlive(claim.Incarnation);
        return true;
    }

    private Claim? Remove(ReadOnlySpan<byte> name)
    {
        for (int i = 0; i < _claims.Count; i++)
        {
            Claim claim = _claims[i];
            if (!name.SequenceEqual(claim.Node.Name)) continue;
            _claims.RemoveAt(i);
            return claim;
        }

        return null;
    }

    private sealed record Claim(NodeIdentity Node, uint Incarnation, TimeSpan MadeAt)
    {
        public bool IsChecked { get; set; }
    }
}
