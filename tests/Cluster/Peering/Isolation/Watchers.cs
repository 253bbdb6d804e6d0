using System.Collections.Concurrent;
using System.Net;
using System.Reflection;
using System.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Records what a server and a client agent push: the event streams, and the xDS resources of every kind of client.</summary>
internal sealed class Watchers(PeeredServer server, ClusterAgent client) : IAsyncDisposable
{
    private const string ProxyNode = "proxies", Far = RemoteCatalogs.Service;

    /// <summary>The proxy of each kind. They refer to local services that have the names of imported ones.</summary>
    private static readonly Dictionary<string, string> s_proxies = new()
    {
        [ServiceKinds.ConnectProxy] = "sidecar",
        [ServiceKinds.MeshGateway] = "mesh",
        [ServiceKinds.IngressGateway] = "ingress",
        [ServiceKinds.TerminatingGateway] = "terminating",
        [ServiceKinds.ApiGateway] = "api",
    };

    private static readonly string[] s_entries =
    [
        """{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"*","Action":"allow"}]}""",
        """{"Kind":"ingress-gateway","Name":"ingress","Listeners":[{"Port":8080,"Services":[{"Name":"web"}]}]}""",
        """{"Kind":"terminating-gateway","Name":"terminating","Services":[{"Name":"web"},{"Name":"db"}]}""",
        """{"Kind":"api-gateway","Name":"api","Listeners":[{"Name":"l","Port":8081,"Protocol":"tcp"}]}""",
        """{"Kind":"tcp-route","Name":"r","Parents":[{"Kind":"api-gateway","Name":"api"}],"Services":[{"Name":"web"}]}""",
    ];

    private readonly CancellationTokenSource _stopped = new();
    private readonly List<Task> _tasks = [];

    public ConcurrentQueue<(string Stream, string Data)> Events { get; } = new();

    /// <summary>Every version of every resource, with its bytes as text.</summary>
    public ConcurrentQueue<(string Client, string Name, string Content)> Resources { get; } = new();

    public static IEnumerable<string> XdsClients => s_proxies.Values.Append("proxyless");

    /// <param name="createMark">Returns values for the proxies' registrations, which no peer may learn.</param>
    public async Task StartAsync(Func<string> createMark)
    {
        IEnumerable<string> kinds =
            typeof(ServiceKinds).GetFields(BindingFlags.Public | BindingFlags.Static).Select(static f => $"{f.GetValue(null)}");
        Assert.Equal(kinds.Where(ServiceKinds.IsProxy).Order(), s_proxies.Keys.Order());
        foreach (string entry in s_entries) (await server.Api.Put("/v1/config", entry)).Expect(200);
        object[] upstreams =
        [
            new { DestinationName = Far, LocalBindPort = 9001 },
            new { DestinationName = "web", LocalBindPort = 9002 },
            new { DestinationName = "web", DestinationPeer = "east", LocalBindPort = 9003 },
        ];
        foreach ((string kind, string name) in s_proxies)
        {
            object? proxy = name == "sidecar" ? new { DestinationServiceName = "app", Mode = "transparent", Upstreams = upstreams } : null;
            string mark = createMark();
            var service = new { Kind = kind, Service = name, Port = 8443, Tags = new[] { mark }, Meta = new { mark }, Proxy = proxy };
            await server.WriteAsync("PUT", "/v1/catalog/register", new { Node = ProxyNode, Address = "10.2.0.1", Service = service });
            Start(() => FollowProxyAsync(name));
        }

        Start(FollowProxylessAsync);
        string[] paths = [.. RouteClasses.Streams.Paths, "/v1/stream/health/service/web?peer=east"];
        foreach (ClusterAgent agent in (ClusterAgent[])[server.Agent, client])
            foreach (string path in paths) Start(() => FollowEventsAsync(agent, path));
    }

    /// <summary>Throws if a stream has ended.</summary>
    public async Task AssertOpenAsync()
    {
        foreach (Task task in _tasks.Where(static task => task.IsCompleted)) await task;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopped.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopped.Dispose();
    }

    private void Start(Func<Task> follow) => _tasks.Add(follow());

    private AdsTarget CreateTarget() => new(new DnsEndPoint("server", PeeredServer.PlaintextPort))
    {
        Token = PeeredServer.ManagementToken,
        Connect = cancellation => server.Agent.ConnectAsync(PeeredServer.PlaintextPort, cancellation),
        Cancellation = _stopped.Token,
    };

    private async Task FollowProxyAsync(string name)
    {
        using var proxy = new DeltaClient(CreateTarget(), name) { NodeName = ProxyNode };
        proxy.Send(DeltaClient.Clusters);
        while (await proxy.ReceiveAsync() is { } update)
        {
            foreach (DeltaResource resource in update.Resources)
                Resources.Enqueue((name, resource.Name, Encoding.Latin1.GetString(resource.Encoded)));
            proxy.Accept(update);
        }

        Assert.Fail($"the xDS stream of {name} ended: {proxy.Status}");
    }

    private async Task FollowProxylessAsync()
    {
        using var call = new AdsCall(CreateTarget(), "StreamAggregatedResources");
        string[] names = ["web|web.default.dc-west", $"{Far}|{Far}.default.dc-west", "web.connect.consul|web.default.dc-west"];
        Subscribe(nonce: "");
        while (await call.ReceiveAsync() is { } response)
        {
            foreach (byte[] resource in Proto.Find(response, 2, 2))
                Resources.Enqueue(("proxyless", Proto.Text(resource, 1), Encoding.Latin1.GetString(resource)));
            Subscribe(Proto.Text(response, 5));
        }

        Assert.Fail($"the proxyless xDS stream ended: {call.Status}");

        void Subscribe(string nonce) => call.Send(
        [
            .. Proto.Field(2, Proto.Field(1, "client")), .. names.SelectMany(static name => Proto.Field(3, name)),
            .. Proto.Field(4, DeltaClient.Endpoints), .. Proto.Field(5, nonce),
        ]);
    }

    private async Task FollowEventsAsync(ClusterAgent agent, string path)
    {
        using var lines = new StreamReader(await agent.Http.GetStreamAsync(path, _stopped.Token));
        while (await lines.ReadLineAsync(_stopped.Token) is { } line)
            if (line.StartsWith("data:", StringComparison.Ordinal)) Events.Enqueue(($"{agent} {path}", line));
        Assert.Fail($"{path} ended at {agent}");
    }
}
