using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Envoy.Common;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Envoy.Bootstrap;

/// <summary>Reads the bootstrap keys of <c>Proxy.Config</c>. Invalid JSON and addresses throw <see cref="ResourceException"/>.</summary>
internal sealed class BootstrapConfig(FreeMap? map, Action<string> warn)
{
    private const int MaxDepth = 256;

    private readonly OpaqueConfig _config = new(map, warn, "Proxy.Config");

    public string Text(string key) => _config.Text(key);

    /// <summary>Reads a list of strings. A single string is a list of one.</summary>
    public IEnumerable<string> Texts(string key) =>
        map is not null && map.Pairs.TryGetValue(key, out object? value) && value is IReadOnlyList<object?> items
            ? items.Select(item => new BootstrapConfig(new FreeMap([new(key, item)]), warn).Text(key))
            : Text(key) is { Length: > 0 } single ? [single] : [];

    /// <returns>Null if the key is not set.</returns>
    public ServiceAddress? Address(string key) => Text(key) is { Length: > 0 } text ? ParseAddress(key, text) : null;

    /// <returns>Null if the key is not set.</returns>
    public JsonNode? Json(string key) => Text(key) is { Length: > 0 } text ? Parse(key, text) : null;

    /// <summary>Reads JSON values that are separated by commas.</summary>
    public JsonArray JsonItems(string key) => Parse(key, $"[{Text(key)}]")!.AsArray();

    public static JsonNode? Parse(string key, string json)
    {
        try
        {
            return JsonNode.Parse(json, documentOptions: new JsonDocumentOptions { MaxDepth = MaxDepth, AllowDuplicateProperties = false });
        }
        catch (JsonException ex)
        {
            throw new ResourceException($"{key} is not valid JSON: {ex.Message}", ex);
        }
    }

    /// <summary>Parses <c>host:port</c>, where an IPv6 host is in brackets.</summary>
    public static ServiceAddress ParseAddress(string key, string address)
    {
        int colon = address.LastIndexOf(':');
        if (colon < 0) throw new ResourceException($"invalid {key}: address {address}: missing port in address");
        return new ServiceAddress(address[..colon].Trim('[', ']'), ParsePort(key, address[(colon + 1)..]));
    }

    public static ushort ParsePort(string key, string port) =>
        ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out ushort number)
            ? number : throw new ResourceException($"invalid {key}: {GoText.Quote(port)} is not a port");
}
