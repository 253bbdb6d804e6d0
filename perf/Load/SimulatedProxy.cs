using System.Diagnostics;
using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Perf.Load;

/// <summary>A delta xDS client that subscribes and acknowledges like an Envoy sidecar with TCP upstreams.</summary>
internal sealed class SimulatedProxy(string id)
{
    private const int Upstreams = 10;

    private const string Method = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";

    /// <summary>Envoy 1.20 is the newest that Consul 1.10 supports.</summary>
    private const byte EnvoyMinorVersion = 20;

    private readonly TaskCompletionSource _configured = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ProtobufWriter _writer = new();

    // The names of the accepted resources.
    private readonly HashSet<string> _clusters = [], _endpoints = [], _listeners = [];
    private volatile Expectation? _expected;
    private bool _hasSentNode, _hasRequestedListeners;

    /// <summary>Completes when the proxy has its public listener, and the listener and the endpoints of each upstream.</summary>
    public Task Configured => _configured.Task;

    /// <summary>Runs the proxy's stream until it ends.</summary>
    public Task<GrpcStatus> FollowAsync(GrpcConnection connection) =>
        connection.CallAsync(Method, Encode(ResourceType.Cluster), Respond);

    /// <summary>Returns the timestamp at which endpoints with this address arrive.</summary>
    public Task<long> ExpectAsync(string address)
    {
        var arrived = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected = new Expectation(Encoding.ASCII.GetBytes(address), arrived);
        return arrived.Task;
    }

    private static bool HasEndpoints(string cluster) => cluster != "local_app";

    /// <summary>Decodes a <c>DeltaDiscoveryResponse</c>.</summary>
    private static (ResourceType Type, string Nonce, List<string> Names) Decode(ReadOnlySpan<byte> response)
    {
        (string url, string nonce, List<string> names) = ("", "", []);
        var reader = new ProtobufReader(response);
        while (reader.ReadTag() is > 0 and var field)
        {
            if (field == 2) names.Add(DecodeName(reader.ReadBytes()));
            else if (field == 4) url = reader.ReadText();
            else if (field == 5) nonce = reader.ReadText();
            else reader.Skip();
        }

        return !reader.Failed && ResourceType.FromUrl(url) is { } type
            ? (type, nonce, names) : throw new InvalidDataException("The response is malformed.");
    }

    private static string DecodeName(ReadOnlySpan<byte> resource)
    {
        string name = "";
        var reader = new ProtobufReader(resource);
        while (reader.ReadTag() is > 0 and var field)
        {
            if (field == 3) name = reader.ReadText();
            else reader.Skip();
        }

        return name.Length > 0 ? name : throw new InvalidDataException("A resource has no name.");
    }

    private byte[] Respond(ReadOnlySpan<byte> response)
    {
        (ResourceType type, string nonce, List<string> names) = Decode(response);
        byte[] requests = Encode(type, nonce);
        if (type == ResourceType.Cluster)
        {
            string[] added = [.. names.Where(HasEndpoints).Except(_clusters)];
            if (added.Length > 0) requests = [.. requests, .. Encode(ResourceType.Endpoints, subscribe: added)];
            if (!_hasRequestedListeners) requests = [.. requests, .. Encode(ResourceType.Listener)];
            _hasRequestedListeners = true;
        }
        else if (type == ResourceType.Endpoints && _expected is { } expected && response.IndexOf(expected.Address) >= 0)
        {
            expected.Arrived.TrySetResult(Stopwatch.GetTimestamp());
        }

        HashSet<string> held = type == ResourceType.Cluster ? _clusters : type == ResourceType.Endpoints ? _endpoints : _listeners;
        held.UnionWith(names);
        if (_endpoints.Count == Upstreams && _listeners.Count == Upstreams + 1) _configured.TrySetResult();
        return requests;
    }

    /// <summary>Encodes a <c>DeltaDiscoveryRequest</c>.</summary>
    private byte[] Encode(ResourceType type, string nonce = "", IEnumerable<string>? subscribe = null)
    {
        _writer.Clear();
        if (!_hasSentNode) WriteNode();
        _hasSentNode = true;
        _writer.WriteText(2, type.Url);
        foreach (string name in subscribe ?? []) _writer.WriteItem(3, name);
        _writer.WriteText(6, nonce);
        return GrpcFrame.Wrap(_writer.Written);
    }

    private void WriteNode()
    {
        int node = _writer.Begin(1);
        _writer.WriteText(1, id);
        _writer.WriteText(6, "envoy");
        _writer.WriteBytes(8, [0x0a, 4, 0x08, 1, 0x10, EnvoyMinorVersion]);
        _writer.End(node);
    }

    private sealed record Expectation(byte[] Address, TaskCompletionSource<long> Arrived);
}
