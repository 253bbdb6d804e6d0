using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Rbac;

namespace Consul.Fast.Daemon.Envoy.Resources;

/// <summary>The resources of a sidecar with <c>envoy_dynamic_updates</c> that change without draining a listener or a cluster.</summary>
/// <param name="Roots">Null if there is nothing valid to send. Envoy then keeps its previous secret.</param>
/// <param name="Leaf">Null like <paramref name="Roots"/>.</param>
/// <param name="Intentions">Null if the sidecar has no public listener, or one that contains its rules.</param>
internal sealed record DynamicResources(XdsResource? Roots, XdsResource? Leaf, DynamicIntentions? Intentions)
{
    public static DynamicResources None { get; } = new(null, null, null);
}

/// <summary>A public listener, and the resource from which it loads its RBAC rules.</summary>
/// <param name="Type">The type of the rules: a route configuration for HTTP, and an extension config for TCP.</param>
/// <param name="DenyAll">Replaces <paramref name="Rules"/> if Envoy rejects them.</param>
/// <param name="Listener">The listener's JSON text, without the name of its first filter chain, which enforces the rules.</param>
internal sealed record DynamicIntentions(ResourceType Type, RuleSet Rules, RuleSet DenyAll, string Listener)
{
    /// <summary>Encodes the listener. Envoy drains the filter chain when its name, which contains the generation, changes.</summary>
    public XdsResource CreateListener(ulong generation)
    {
        JsonObject listener = JsonNode.Parse(Listener)!.AsObject();
        ListenerJson.GetFilterChains(listener).First()["name"] = $"intentions-{generation}";

        // The rules are not part of the listener, so a chain loses access exactly when it must drain.
        var access = new ListenerAccess(ListenerJson.GetFilterChains(listener)
            .ToDictionary(static chain => (string?)chain["name"] ?? "", static _ => ChainAccess.Unchecked));
        return XdsResource.CreateListener(listener, access).WithGeneration(generation);
    }
}

/// <summary>Encoded RBAC rules, and what they allow. The resource alone determines equality.</summary>
internal sealed record RuleSet(XdsResource Resource, AccessSummary Access)
{
    public bool Equals(RuleSet? other) => Resource.Equals(other?.Resource);

    public override int GetHashCode() => Resource.GetHashCode();
}
