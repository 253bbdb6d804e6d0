using System.Diagnostics;
using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Perf.Load;

/// <summary>A delta xDS client that subscribes and acknowledges like an Envoy sidecar with TCP upstreams.</summary>
/// <param name="nodeName">The proxy's node in the catalog; empty for a proxy of the local agent.</param>
internal sealed class SimulatedProxy(string id, string nodeName = "")
{
    public const int Upstreams = 10;

    private const string Method = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";

    /// <summary>Envoy 1.20 is the newest that Consul 1.10 supports. Only later versions of Consul serve proxies in the catalog.</summary>
    private const byte LocalMinorVersion = 20, CatalogMinorVersion = 36;

    private readonly TaskCompletionSource _configured = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ProtobufWriter _writer = new();

    // The versions of the accepted resources, by name.
    private readonly Dictionary<string, string> _clusters = [], _endpoints = [], _listeners = [];
    private volatile Expectation? _expected;
    private bool _hasSentNode, _hasRequestedListeners;

    /// <summary>Completes when the proxy has its public listener, and the listener and the endpoints of each upstream.</summary>
    public Task Configured => _configured.Task;

    /// <summary>Runs one stream until it ends. The proxy retains its resources, and reports their versions on the next stream.</summary>
    public Task<GrpcStatus> FollowAsync(GrpcConnection connection, string token = "", CancellationToken cancellation = default)
    {
        (_hasSentNode, _hasRequestedListeners) = (false, _clusters.Count > 0);
        byte[] requests = Encode(ResourceType.Cluster, versions: _clusters);
        if (_hasRequestedListeners)
        {
            requests =
            [
                .. requests, .. Encode(ResourceType.Endpoints, subscribe: _clusters.Keys.Where(HasEndpoints), versions: _endpoints),
                .. Encode(ResourceType.Listener, versions: _listeners),
            ];
        }

        return connection.CallAsync(Method, token, requests, isLast: false, Respond, cancellation);
    }

    /// <summary>Returns the timestamp at which endpoints with this address arrive.</summary>
    public Task<long> ExpectAsync(string address)
    {
        var arrived = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected = new Expectation(Encoding.ASCII.GetBytes(address), arrived);
        return arrived.Task;
    }

    private static bool HasEndpoints(string cluster) => cluster != "local_app";

    /// <summary>Decodes a <c>DeltaDiscoveryResponse</c>.</summary>
    private static (ResourceType Type, string Nonce, List<(string Name, string Version)> Resources) Decode(ReadOnlySpan<byte> response)
    {
        (string url, string nonce, List<(string, string)> resources) = ("", "", []);
        var reader = new ProtobufReader(response);
        while (reader.ReadTag() is > 0 and var field)
        {
            if (field == 2) resources.Add(DecodeResource(reader.ReadBytes()));
            else if (field == 4) url = reader.ReadText();
            else if (field == 5) nonce = reader.ReadText();
            else reader.Skip();
        }

        return !reader.Failed && ResourceType.FromUrl(url) is { } type
            ? (type, nonce, resources) : throw new InvalidDataException("The response is malformed.");
    }

    private static (string Name, string Version) DecodeResource(ReadOnlySpan<byte> resource)
    {
        (string name, string version) = ("", "");
        var reader = new ProtobufReader(resource);
        while (reader.ReadTag() is > 0 and var field)
        {
            if (field == 1) version = reader.ReadText();
            else if (field == 3) name = reader.ReadText();
            else reader.Skip();
        }

        return name.Length > 0 ? (name, version) : throw new InvalidDataException("A resource has no name.");
    }

    private byte[] Respond(ReadOnlySpan<byte> response)
    {
        (ResourceType type, string nonce, List<(string Name, string Version)> resources) = Decode(response);
        byte[] requests = Encode(type, nonce);
        if (type == ResourceType.Cluster)
        {
            string[] added = [.. resources.Select(static cluster => cluster.Name).Where(HasEndpoints).Except(_clusters.Keys)];
            if (added.Length > 0) requests = [.. requests, .. Encode(ResourceType.Endpoints, subscribe: added)];
            if (!_hasRequestedListeners) requests = [.. requests, .. Encode(ResourceType.Listener)];
            _hasRequestedListeners = true;
        }
        else if (type == ResourceType.Endpoints && _expected is { } expected && response.IndexOf(expected.Address) >= 0)
        {
            expected.Arrived.TrySetResult(Stopwatch.GetTimestamp());
        }

        Dictionary<string, string> held =
            type == ResourceType.Cluster ? _clusters : type == ResourceType.Endpoints ? _endpoints : _listeners;
        foreach ((string name, string version) in resources) held[name] = version;
        if (_endpoints.Count == Upstreams && _listeners.Count == Upstreams + 1) _configured.TrySetResult();
        return requests;
    }

    /// <summary>Encodes a <c>DeltaDiscoveryRequest</c>.</summary>
    private byte[] Encode(
        ResourceType type, string nonce = "", IEnumerable<string>? subscribe = null, Dictionary<string, string>? versions = null)
    {
        _writer.Clear();
        // With the bootstrap of consul-dataplane, Envoy repeats its node in every request.
        if (!_hasSentNode || nodeName.Length > 0) WriteNode();
        _hasSentNode = true;
        _writer.WriteText(2, type.Url);
        foreach (string name in subscribe ?? []) _writer.WriteItem(3, name);
        foreach ((string name, string version) in versions ?? [])
        {
            int entry = _writer.Begin(5);
            _writer.WriteText(1, name);
            _writer.WriteText(2, version);
            _writer.End(entry);
        }

        _writer.WriteText(6, nonce);
        return GrpcFrame.Wrap(_writer.Written);
    }

    private void WriteNode()
    {
        int node = _writer.Begin(1);
        _writer.WriteText(1, id);
        if (nodeName.Length > 0)
        {
            int metadata = _writer.Begin(3);
            WriteMetadata("node_name", nodeName);
            WriteMetadata("namespace", "default");
            WriteMetadata("partition", "default");
            _writer.End(metadata);
        }

        _writer.WriteText(6, "envoy");
        _writer.WriteBytes(8, [0x0a, 4, 0x08, 1, 0x10, nodeName.Length > 0 ? CatalogMinorVersion : LocalMinorVersion]);
        _writer.End(node);
    }

    /// <summary>Writes a string member of a <c>google.protobuf.Struct</c>.</summary>
    private void WriteMetadata(string key, string text)
    {
        int entry = _writer.Begin(1);
        _writer.WriteText(1, key);
        int value = _writer.Begin(2);
        _writer.WriteText(3, text);
        _writer.End(value);
        _writer.End(entry);
    }

    private sealed record Expectation(byte[] Address, TaskCompletionSource<long> Arrived);
}
