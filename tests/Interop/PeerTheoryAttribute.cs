using System.Runtime.CompilerServices;
using Xunit.v3;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Marks a theory that needs a third-party program. If the program is missing, the test is skipped with a reason, unless
/// <c>CONSUL_FAST_REQUIRE_PEERS=1</c> is set, in which case it runs and fails.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PeerTheoryAttribute : TheoryAttribute, ITraitAttribute
{
    public PeerTheoryAttribute(string peer, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Peer = peer;
        Skip = Peers.SkipReason(peer);
    }

    public string Peer { get; }

    /// <summary>A suite can select the test by this trait.</summary>
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Peer", Peer)];
}

/// <summary>Marks a fact that needs a third-party program. Skipped under the same conditions as <c>PeerTheoryAttribute</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class PeerFactAttribute : FactAttribute, ITraitAttribute
{
    public PeerFactAttribute(string peer, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        Peer = peer;
        Skip = Peers.SkipReason(peer);
    }

    public string Peer { get; }

    /// <summary>A suite can select the test by this trait.</summary>
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Peer", Peer)];
}
