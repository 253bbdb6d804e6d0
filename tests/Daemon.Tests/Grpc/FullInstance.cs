using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Grpc;

/// <summary>A service instance with every field that subscriptions carry populated.</summary>
internal static class FullInstance
{
    public static CheckServiceNode Create() => new(
        new Node
        {
            Id = "8850f3b5-f08f-9088-82f3-3a0f5b4bbf36",
            Name = "n1",
            Address = "10.0.0.1",
            Datacenter = "dc1",
            TaggedAddresses = Map("lan", "10.0.0.1", "wan", ""),
            Meta = Map("rack", "7ä"),
            CreateIndex = 3,
            ModifyIndex = ulong.MaxValue,
        },
        new NodeService
        {
            Kind = ServiceKinds.ConnectProxy,
            Id = "px",
            Service = "web-proxy",
            Tags = ["a", "", "b"],
            Address = "10.0.0.2",
            TaggedAddresses = SortedMap<ServiceAddress>.Create([new("lan", new ServiceAddress("10.0.0.3", 81)), new("wan", default(ServiceAddress) with { Address = "" })]),
            Meta = Map("v", "1"),
            Port = 65535,
            SocketPath = "/run/s",
            Weights = new ServiceWeights(0, 2),
            EnableTagOverride = true,
            Proxy = Proxy(),
            Connect = new ServiceConnect(true, null),
            LocallyRegisteredAsSidecar = true,
            CreateIndex = 4,
            ModifyIndex = 5,
        },
        [Check()]);

    private static ServiceProxy Proxy() => new()
    {
        DestinationServiceName = "web",
        DestinationServiceId = "web1",
        LocalServiceAddress = "127.0.0.1",
        LocalServicePort = 80,
        LocalServiceSocketPath = "/run/t",
        Mode = "transparent",
        Config = new FreeMap(
        [
            new("flag", false), new("list", new List<object?> { 1.5, "x", null, new FreeMap([new("deep", true)]) }), new("none", null), new("number", -2.0),
            new("text", ""), new("empty", new FreeMap([])),
        ]),
        Upstreams =
        [
            new ProxyUpstream
            {
                DestinationType = "service",
                DestinationNamespace = "default",
                DestinationName = "db",
                Datacenter = "dc2",
                LocalBindAddress = "127.0.0.1",
                LocalBindPort = -1,
                LocalBindSocketPath = "/run/u",
                LocalBindSocketMode = "0600",
                Config = new FreeMap([new("limit", 3.0)]),
                MeshGateway = new MeshGatewayConfig("local"),
                CentrallyConfigured = true,
            },
        ],
        MeshGateway = new MeshGatewayConfig("remote"),
        Expose = new ExposeConfig(true, [new ExposePath(1, "/x", 2, "http", true)]),
        TransparentProxy = new TransparentProxyConfig(15001, true),
    };

    private static HealthCheck Check() => new()
    {
        Node = "n1",
        CheckId = "c",
        Name = "check",
        Status = "passing",
        Notes = "notes",
        Output = new string('o', 20_000),
        ServiceId = "px",
        ServiceName = "web-proxy",
        ServiceTags = ["a"],
        Type = "http",
        Interval = "10s",
        Timeout = "1s",
        ExposedPort = 21500,
        Definition = new HealthCheckDefinition
        {
            IntervalNs = 10_000_000_000,
            OutputMaxSize = 4096,
            TimeoutNs = 1_500_000_000,
            DeregisterCriticalServiceAfterNs = -1_500_000_000,
            Http = "http://x",
            TlsServerName = "x",
            TlsSkipVerify = true,
            Header = SortedMap<IReadOnlyList<string>?>.Create([new("h", ["1", "2"])]),
            Method = "GET",
            Body = "b",
            DisableRedirects = true,
            Tcp = "x:1",
            H2Ping = "x:2",
            ScriptArgs = ["sh", "-c"],
            DockerContainerId = "d",
            Shell = "/bin/sh",
            Grpc = "x:3",
            GrpcUseTls = true,
            AliasNode = "n",
            AliasService = "s",
            TtlNs = 1,
        },
        CreateIndex = 6,
        ModifyIndex = 7,
    };

    private static SortedMap<string> Map(params string[] texts) =>
        SortedMap<string>.Create(texts.Chunk(2).Select(static pair => new KeyValuePair<string, string>(pair[0], pair[1])));
}
