using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using static Consul.Fast.Tests.Harness.PeerWire;

namespace Consul.Fast.Tests.Harness;

/// <summary>A message from the agent, with its arrival time.</summary>
internal sealed record ReceivedMessage(DateTimeOffset Time, byte[] Bytes, JsonObject Json);

/// <summary>A Response that the script has sent.</summary>
internal sealed record PushedResource(string Nonce, string Url);

/// <summary>
/// The scripted end of <c>StreamResources</c>. Like Consul, it acknowledges every Response and sends a Heartbeat every 15 s.
/// </summary>
internal sealed class ScriptedStream : IDisposable
{
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(15);

    private readonly TimeProvider _time;
    private readonly ITimer _heartbeats;
    private readonly ConcurrentQueue<ReceivedMessage> _received = new();
    private Task _reading = Task.CompletedTask;
    private int _lastNonce;

    /// <summary>Starts the heartbeats, but reads nothing before <see cref="StartReading"/>.</summary>
    public ScriptedStream(PeerCall call, TimeProvider time)
    {
        (Call, _time) = (call, time);
        _heartbeats = time.CreateTimer(_ => Send(new { Heartbeat = new { } }), null, HeartbeatInterval, HeartbeatInterval);
    }

    public PeerCall Call { get; }

    /// <inheritdoc cref="PeerCall.Status"/>
    public string? Status => Call.Status;

    /// <summary>Whether Responses get a NACK.</summary>
    public bool Rejects { get; set; }

    /// <summary>Throws if the agent has sent a message that cannot be decoded.</summary>
    public IEnumerable<ReceivedMessage> Received => _reading.Exception is { } error ? throw error : _received;

    public JsonNode[] Responses => Find("Response");

    public JsonNode[] Subscriptions => [.. Find("Request").Where(static request => !IsReply(request))];

    /// <summary>The latest version of each resource.</summary>
    public Dictionary<(string Url, string Id), JsonNode> Resources => Responses
        .GroupBy(static response => ((string)response["ResourceURL"]!, (string)response["ResourceID"]!))
        .ToDictionary(static versions => versions.Key, static versions => versions.Last()["Resource"]!["Value"]!);

    /// <summary>Returns the value of an <c>ExportedService</c> with instances on the nodes <c>far0</c>, <c>far1</c> and so on.</summary>
    public static object CreateInstances(string name, int count = 1, object? meta = null, string? peerName = null) => new
    {
        Nodes = Enumerable.Range(0, count).Select(i => new
        {
            Node = new { Node = $"far{i}", Address = $"10.9.0.{i + 1}", PeerName = peerName },
            Service = new { ID = $"{name}-{i}", Service = name, Port = 80, Meta = meta, PeerName = peerName },
        }),
    };

    public ScriptedStream StartReading()
    {
        _reading = ReadAsync();
        return this;
    }

    public void StopHeartbeats() => _heartbeats.Dispose();

    /// <summary>Returns the received messages of one kind, such as <c>Terminated</c>.</summary>
    public JsonNode[] Find(string kind) => [.. Received.Select(message => message.Json[kind]).OfType<JsonNode>()];

    /// <summary>Returns the ACK or NACK of a Response; null if there is none yet.</summary>
    public JsonNode? FindReply(PushedResource pushed) =>
        Array.FindLast(Find("Request"), request => IsReply(request) && ((string?)request["ResponseNonce"] ?? "") == pushed.Nonce);

    public void Send(object message) => Call.Send(Encode("Message", message));

    /// <summary>Subscribes like an acceptor, or like a dialer if there is a peering ID.</summary>
    public void Subscribe(string? peerId = null)
    {
        string[] urls = peerId is null ? [Service, ServiceList, Bundle] : [Service, ServiceList, Bundle, Addresses];
        foreach (string url in urls) Send(new { Request = new { PeerID = peerId, ResourceURL = url } });
    }

    /// <param name="value">The resource, or its encoding in hexadecimal; null for an empty resource.</param>
    /// <param name="edit">Makes the Response invalid.</param>
    public PushedResource Push(string url, string id, object? value, Action<JsonObject>? edit = null)
    {
        var response = new JsonObject
        {
            ["Nonce"] = $"{++_lastNonce:x8}",
            ["ResourceURL"] = url,
            ["ResourceID"] = id,
            ["Resource"] = JsonSerializer.SerializeToNode(new { TypeURL = url, Value = value }),
            ["Operation"] = 1,
        };
        edit?.Invoke(response);
        Send(new { Response = response });
        return new PushedResource((string?)response["Nonce"] ?? "", url);
    }

    public PushedResource PushList(params string[] names) => Push(ServiceList, "exported-service-list", new { Services = names });

    /// <summary>Exports exactly these services, with one instance each.</summary>
    public PushedResource[] PushServices(params string[] names) =>
        [PushList(names), .. names.Select(name => Push(Service, name, CreateInstances(name)))];

    public PushedResource PushBundle(string trustDomain, params string[] roots) =>
        Push(Bundle, "roots", new { TrustDomain = trustDomain, RootPEMs = roots });

    public PushedResource PushAddresses(params string[] addresses) => Push(Addresses, "server-addrs", new { Addresses = addresses });

    /// <summary>Closes the connection.</summary>
    public void Dispose()
    {
        StopHeartbeats();
        Call.Dispose();
    }

    private static bool IsReply(JsonNode request) => request["ResponseNonce"] is not null || request["Error"] is not null;

    private async Task ReadAsync()
    {
        while (await Call.ReceiveAsync() is { } bytes)
        {
            JsonObject message = Decode("Message", bytes);
            _received.Enqueue(new ReceivedMessage(_time.GetUtcNow(), bytes, message));
            if (message["Response"] is not { } response) continue;
            object? error = Rejects ? new { Code = 13, Message = "scripted failure" } : null;
            Send(new { Request = new { ResponseNonce = response["Nonce"], ResourceURL = response["ResourceURL"], Error = error } });
        }
    }
}
