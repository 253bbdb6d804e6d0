using Xunit.Abstractions;
using Xunit.Sdk;

namespace Consul.Fast.Interop.Tests;

/// <summary>
/// Marks a theory that needs a third-party program. If the program is missing, the test is skipped with a reason, unless
/// <c>CONSUL_FAST_REQUIRE_PEERS=1</c> is set, in which case it runs and fails.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
[TraitDiscoverer(PeerTraitDiscoverer.TypeName, PeerTraitDiscoverer.AssemblyName)]
public sealed class PeerTheoryAttribute : TheoryAttribute, ITraitAttribute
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
[TraitDiscoverer(PeerTraitDiscoverer.TypeName, PeerTraitDiscoverer.AssemblyName)]
public sealed class PeerFactAttribute : FactAttribute, ITraitAttribute
{
    public PeerFactAttribute(string peer)
    {
        Peer = peer;
        Skip = Peers.SkipReason(peer);
    }

    public string Peer { get; }
}

/// <summary>Gives a test that needs a third-party program the trait <c>Peer=NAME</c>, by which a suite can select it.</summary>
public sealed class PeerTraitDiscoverer : ITraitDiscoverer
{
    internal const string AssemblyName = "Consul.Fast.Interop.Tests";
    internal const string TypeName = $"{AssemblyName}.{nameof(PeerTraitDiscoverer)}";

    public IEnumerable<KeyValuePair<string, string>> GetTraits(IAttributeInfo traitAttribute) =>
        [new("Peer", traitAttribute.GetNamedArgument<string>(nameof(PeerFactAttribute.Peer)))];
}
