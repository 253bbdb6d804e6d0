using System.Diagnostics;
using System.Text;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Streaming.Wire;
using Consul.Fast.Net.Protobuf;

namespace Consul.Fast.Perf.Load;

/// <summary>A delta xDS client that subscribes and acknowledges like an Envoy sidecar with TCP upstreams.</summary>
internal sealed class SimulatedProxy : GrpcConnection
{
    public const int Upstreams = 10;

    private const string Method = "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources";

    private readonly TaskCompletionSource _configured = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ProtobufWriter _writer = new();
    private readonly HashSet<string> _clusters = [];
    private readonly HashSet<string> _endpoints = [];
    private readonly HashSet<string> _listeners = [];
    private byte[] _partial = [];
    private volatile Expectation? _expected;
    private bool _hasRequestedListeners;

    /// <summary>Completes when the proxy has its public listener, and the listener and the endpoints of each upstream.</summary>
    public Task Configured => _configured.Task;

    public Task ConnectAsync(string host, int port, string id) =>
        StartAsync(host, port, prefix: [], Method, Encode(ResourceType.Cluster.Url, nodeId: id), isLast: false);

    /// <summary>Returns the timestamp at which endpoints with this address arrive.</summary>
    public Task<long> ExpectAsync(string address)
    {
        var arrived = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected = new Expectation(Encoding.ASCII.GetBytes(address), arrived);
        return arrived.Task;
    }

    protected override void Fail(Exception exception)
    {
        _configured.TrySetException(exception);
        _expected?.Arrived.TrySetException(exception);
    }

    protected override byte[] Receive(ReadOnlySpan<byte> data)
    {
        if (_partial.Length > 0) data = (byte[])[.. _partial, .. data];
        byte[] requests = [];
        while (GrpcFrame.Peek(data, int.MaxValue, out uint length) == GrpcFrameStatus.Message)
        {
            requests = [.. requests, .. Respond(data.Slice(GrpcFrame.HeaderBytes, (int)length))];
            data = data[(GrpcFrame.HeaderBytes + (int)length)..];
        }

        _partial = data.ToArray();
        return requests;
    }

    /// <summary>Decodes a <c>DeltaDiscoveryResponse</c>.</summary>
    private static (string Type, string Nonce, List<string> Names) Decode(ReadOnlySpan<byte> response)
    {
        (string type, string nonce, List<string> names) = ("", "", []);
        var reader = new ProtobufReader(response);
        while (reader.ReadTag() is > 0 and var field)
        {
            if (field == 2) names.Add(DecodeName(reader.ReadBytes()));
            else if (field == 4) type = reader.ReadText();
            else if (field == 5) nonce = reader.ReadText();
            else reader.Skip();
        }

        return reader.Failed ? throw new IOException("The response is malformed.") : (type, nonce, names);
    }

    private static string DecodeName(ReadOnlySpan<byte> resource)
    {
        var reader = new ProtobufReader(resource);
        while (reader.ReadTag() is > 0 and var field)
        {
            if (field == 3) return reader.ReadText();
            reader.Skip();
        }

        throw new IOException("A resource has no name.");
    }

    private byte[] Respond(ReadOnlySpan<byte> response)
    {
        (string type, string nonce, List<string> names) = Decode(response);
        byte[] requests = Encode(type, nonce: nonce);
        if (type == ResourceType.Cluster.Url)
        {
            string[] added = [.. names.Where(name => name != "local_app" && _clusters.Add(name))];
            if (added.Length > 0) requests = [.. requests, .. Encode(ResourceType.Endpoints.Url, subscribe: added)];
            if (!_hasRequestedListeners) requests = [.. requests, .. Encode(ResourceType.Listener.Url)];
            _hasRequestedListeners = true;
        }
        else if (type == ResourceType.Endpoints.Url)
        {
            _endpoints.UnionWith(names);
            if (_expected is { } expected && response.IndexOf(expected.Address) >= 0)
                expected.Arrived.TrySetResult(Stopwatch.GetTimestamp());
        }
        else
        {
            _listeners.UnionWith(names);
        }

        if (_endpoints.Count == Upstreams && _listeners.Count == Upstreams + 1) _configured.TrySetResult();
        return requests;
    }

    /// <summary>Encodes a <c>DeltaDiscoveryRequest</c>.</summary>
    private byte[] Encode(string type, string nodeId = "", string nonce = "", string[]? subscribe = null)
    {
        _writer.Clear();
        if (nodeId.Length > 0)
        {
            int node = _writer.Begin(1);
            _writer.WriteText(1, nodeId);
            _writer.WriteText(6, "envoy");
            // The build version 1.20, which is the newest that Consul 1.10 supports.
            _writer.WriteBytes(8, [0x0a, 4, 0x08, 1, 0x10, 20]);
            _writer.End(node);
        }

        _writer.WriteText(2, type);
        foreach (string name in subscribe ?? []) _writer.WriteItem(3, name);
        _writer.WriteText(6, nonce);
        return GrpcFrame.Wrap(_writer.Written);
    }

    private sealed record Expectation(byte[] Address, TaskCompletionSource<long> Arrived);
}
