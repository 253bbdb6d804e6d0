namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Marks a theory that needs a third-party program. If the program is missing, the test is skipped with a reason, unless
/// <c>CONSUL_FAST_REQUIRE_PEERS=1</c> is set, in which case it runs and fails.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PeerTheoryAttribute : TheoryAttribute
{
    public PeerTheoryAttribute(string peer)
    {
        Peer = peer;
        Skip = Peers.SkipReason(peer);
    }

    public string Peer { get; }
}

/// <summary>Marks a fact that needs a third-party program. Skipped under the same conditions as <c>PeerTheoryAttribute</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PeerFactAttribute : FactAttribute
{
    public PeerFactAttribute(string peer)
    {
        Peer = peer;
        Skip = Peers.SkipReason(peer);
    }

    public string Peer { get; }
}
