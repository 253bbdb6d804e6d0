using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Rbac;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Schema;
using Consul.Fast.Daemon.Envoy.Snapshot;

namespace Consul.Fast.Daemon.Envoy.EscapeHatches;

/// <summary>
/// Parses the Envoy JSON that users put in a proxy's configuration. The results fit the schema and are in snake case. Every method throws
/// a <see cref="ResourceException"/> that names the configuration key.
/// </summary>
internal static class EscapeHatch
{
    public const string PublicListenerKey = "envoy_public_listener_json";

    public static JsonObject Cluster(string key, string json) => RequireName(key, Parse(key, json, ResourceType.Cluster.Message));

    public static JsonObject Listener(string key, string json) => RequireName(key, Parse(key, json, ResourceType.Listener.Message));

    /// <summary>Returns the value for a connection manager's <c>tracing</c> field.</summary>
    public static JsonObject Tracing(string key, string json) => Parse(key, json, ListenerJson.ConnectionManager + ".Tracing");

    /// <summary>Returns the listener with the mesh's TLS settings and intentions on every filter chain.</summary>
    public static JsonObject PublicListener(string json, JsonObject transportSocket, IntentionEnforcer enforcer, bool isHttp)
    {
        JsonObject listener = Listener(PublicListenerKey, json);
        JsonObject[] chains = [.. ListenerJson.GetFilterChains(listener)];
        if (chains.Length == 0) throw new ResourceException($"{PublicListenerKey}: the listener has no filter chain to enforce intentions");
        foreach (JsonObject chain in chains)
        {
            chain["transport_socket"] = transportSocket.DeepClone();
            enforcer.Protect(chain, isHttp);
        }

        return listener;
    }

    private static JsonObject RequireName(string key, JsonObject resource) =>
        (string?)resource["name"] is { Length: > 0 } ? resource : throw new ResourceException($"{key}: name is missing");

    private static JsonObject Parse(string key, string json, string message)
    {
        try
        {
            JsonObject root = JsonNode.Parse(json, documentOptions: new() { AllowDuplicateProperties = false }) as JsonObject
                ?? throw new ResourceException("expected an object");
            if (ProtoJson.GetMessageName(root) is { } type && type != message)
                throw new ResourceException($"{ProtoJson.TypeKey} is {type}, but must be {ResourceType.UrlPrefix}{message}");
            root.Remove(ProtoJson.TypeKey);
            // Encoding validates the tree, so later steps can rely on its shape.
            ProtoJson.Encode(message, root);
            UserJson.Normalize(ProtoType.Get(message), root);
            return root;
        }
        // A string with an unpaired surrogate causes an InvalidOperationException when it is read.
        catch (Exception ex) when (ex is JsonException or InvalidOperationException or ResourceException)
        {
            throw new ResourceException($"{key}: {ex.Message}", ex);
        }
    }
}
