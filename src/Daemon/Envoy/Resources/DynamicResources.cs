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
/// <param name="Access">Whom the listener admits with its rules and roots.</param>
internal sealed record DynamicIntentions(ResourceType Type, XdsResource Rules, XdsResource DenyAll, string Listener, ListenerAccess Access)
{
    /// <summary>Encodes the listener. Envoy drains the filter chain when its name, which contains the generation, changes.</summary>
    public XdsResource CreateListener(ulong generation)
    {
        JsonObject listener = JsonNode.Parse(Listener)!.AsObject();
        ListenerJson.GetFilterChains(listener).First()["name"] = $"intentions-{generation}";

        // The rules and the roots have their own versions, so that they can change without the listener.
        XdsResource encoded = XdsResource.CreateListener(listener, Access.WithChains(static _ => ChainAccess.Unchecked));
        return encoded.WithGeneration(generation) with { Access = Access };
    }
}
