using System.Globalization;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Interop.Tests.State;

/// <summary>Generates random service mesh commands, some of them invalid. Uses a small set of names so that commands collide.</summary>
internal sealed class RandomMesh(Random random, StateModel model)
{
    private const int Ids = 5;

    private ulong _configurationIndex;

    public void Next()
    {
        switch (random.Next(12))
        {
            case < 5:
                ChangeEntry();
                break;
            case < 8:
                ChangeIntention();
                break;
            case 8:
                ChangeCa();
                break;
            case 9 when Often():
                var removed = new DeregisterRequest { Node = Node(), ServiceId = Often() ? Name() : "" };
                model.Apply(CommandType.Deregister, removed, DeregisterRequestCodec.Write);
                break;
            default:
                var service = new RegisterRequest { Node = Node(), Address = "10.0.0.1", Service = Service() };
                model.Apply(CommandType.Register, service, RegisterRequestCodec.Write);
                break;
        }
    }

    /// <summary>Changes a config entry. If the change has several errors, Consul may report any of them.</summary>
    private void ChangeEntry() => model.Apply(
        CommandType.ConfigEntry,
        new ConfigEntryRequest { Op = One("upsert", "upsert", "upsert", "upsert-cas", "delete", Rarely() ? "swap" : "upsert"), Entry = Entry() },
        ConfigEntryRequestCodec.Write,
        anyError: true);

    private IConfigEntry Entry()
    {
        ulong index = Rarely() ? (ulong)random.Next((int)model.Index + 1) : 0;
        IConfigEntry entry = random.Next(10) switch
        {
            0 => new ProxyConfigEntry
            {
                Kind = "proxy-defaults",
                Name = Often() ? "global" : Name(),
                Config = Often() ? new FreeMap([new(One("protocol", "protocol", "Protocol"), Protocol()), new("n", 1.5), new("b", true)]) : null,
                MeshGateway = new MeshGatewayConfig(One("", "local")),
            },
            1 => new ServiceRouterConfigEntry { Kind = "service-router", Name = Name(), Routes = Some(Route) },
            2 => new ServiceSplitterConfigEntry { Kind = "service-splitter", Name = Name(), Splits = Some(Split) },
            3 or 4 => Resolver(),
            5 => new IngressGatewayConfigEntry { Kind = "ingress-gateway", Name = Gateway(), Listeners = Some(Listener), Meta = Meta() },
            6 => new TerminatingGatewayConfigEntry { Kind = "terminating-gateway", Name = Gateway(), Services = Some(Linked) },
            7 => new MeshConfigEntry { TransparentProxy = new TransparentProxyMeshConfig(Often()), Meta = Meta() },
            8 => new ServiceIntentionsConfigEntry { Kind = "service-intentions", Name = NameOrAll(), Sources = Some(Source), Meta = Meta() },
            _ => Defaults(),
        };
        return entry.WithIndexes(0, index);
    }

    private ServiceConfigEntry Defaults() => new()
    {
        Kind = "service-defaults",
        Name = Name(),
        Protocol = Protocol(),
        ExternalSni = Rarely() ? "out.example" : "",
        Expose = new ExposeConfig(Often(), Some(() => new ExposePath(1, "/", 2, "http", Often()))),
        UpstreamConfig = Often() ? null : new UpstreamConfiguration(
            Some(() => Often() ? new UpstreamConfig { Name = Name(), Limits = new UpstreamLimits(0, null, 7) } : null),
            new UpstreamConfig { PassiveHealthCheck = new PassiveHealthCheck(-5, 3), ConnectTimeoutMs = 9 }),
        Meta = Meta(),
    };

    private ServiceResolverConfigEntry Resolver() => new()
    {
        Kind = "service-resolver",
        Name = Name(),
        DefaultSubset = Rarely() ? Subset() : "",
        Subsets = Often() ? SortedMap<ServiceResolverSubset>.Create([new("v1", new("a == b", Often())), new("v2", new("", false))]) : null,
        Redirect = Rarely() ? new ServiceResolverRedirect(OtherName(), Subset(), "", One("", "dc2")) : null,
        Failover = Rarely() ? SortedMap<ServiceResolverFailover>.Create(
            [new(One("*", "v1"), new(OtherName(), Subset(), "", Some(() => One("dc2", "dc3"))))]) : null,
        ConnectTimeoutNs = random.Next(3),
        LoadBalancer = Often() ? null : new LoadBalancer(
            "ring_hash", new RingHashConfig(1, 300), new LeastRequestConfig(2),
            [new HashPolicy("cookie", "c", new CookieConfig(true, 5, "/"), false, true)]),
    };

    private ServiceRoute Route() => new(
        Often() ? new ServiceRouteMatch(new ServiceRouteHttpMatch { PathExact = "/", Header = [Header()], QueryParam = [new("q", true, "", "")] }) : null,
        Rarely() ? null : new ServiceRouteDestination
        {
            Service = OtherName(),
            ServiceSubset = Subset(),
            RetryOnStatusCodes = [503],
            NumRetries = 3,
        });

    private ServiceSplit Split() => new(random.Next(10_000) / 100f, OtherName(), Subset(), "");

    private IngressListener Listener() => new(random.Next(2), Protocol(), Some(() => new IngressService(NameOrAll(), Some(Name), Meta())));

    private LinkedService Linked() => new(NameOrAll(), One("", "/ca"), "", "", "");

    private SourceIntention Source() => new()
    {
        Name = NameOrAll(),
        Action = One("allow", "deny", "allow", Rarely() ? "x" : "allow"),
        Type = One("", "consul", "consul", Rarely() ? "x" : "consul"),
        Permissions = Rarely() ? [Permission()] : null,
        LegacyId = Often() ? "" : Id(),
        LegacyMeta = Often() ? null : Meta(),
        LegacyCreateTime = Often() ? Time() : null,
        LegacyUpdateTime = Often() ? Time() : null,
        Precedence = random.Next(9),
    };

    private IntentionPermission Permission() => new(
        One("allow", "deny", ""),
        Often() ? new IntentionHttpPermission { PathPrefix = One("/", "", "x"), Header = Some(Header), Methods = Some(() => One("get", "PUT", "zap")) } : null);

    private HttpHeaderMatch Header() => new(One("h", "h", "h", ""), Often(), Rarely() ? "e" : "", "", "", "", false);

    private void ChangeIntention()
    {
        // Legacy intentions apply until a leader migrates them to config entries.
        string op = One("create", "update", "delete", "upsert", "upsert", "delete", Rarely() ? "delete-all" : "create", Rarely() ? "x" : "upsert");
        bool isOld = Rarely() || model.Index < 300;
        if (model.Index < 300 && op == "delete-all") op = "create";
        bool hasId = op is "create" or "update" || Rarely();
        SourceIntention value = Source();
        if (op == "create" && Often()) value = value with { LegacyId = Id(), LegacyCreateTime = Time(), LegacyUpdateTime = Time(), Permissions = null };
        var request = new IntentionRequest
        {
            Op = op,
            Intention = isOld ? Old() : null,
            Mutation = isOld ? null : new IntentionMutation(hasId ? value.LegacyId : "", new ServiceName(NameOrAll()), new ServiceName(value.Name), value),
        };
        var transaction = new TxnRequest { Ops = [new TxnOp { Intention = request }] };
        if (isOld && Rarely()) model.Apply(CommandType.Txn, transaction, TxnRequestCodec.Write);
        else model.Apply(CommandType.Intention, request, IntentionRequestCodec.Write, anyError: true);
    }

    private Intention Old() => new()
    {
        Id = Id(),
        SourceNamespace = One("default", "default", "*"),
        SourceName = NameOrAll(),
        DestinationNamespace = One("default", "default", "*"),
        DestinationName = NameOrAll(),
        Action = "allow",
        SourceType = "consul",
        Meta = Meta(),
        CreatedAt = Time(),
        UpdatedAt = Time(),
        Hash = [1, 2],
        DefaultAddr = Rarely() ? "10.0.0.1" : "",
        DefaultPort = Rarely() ? 80 : 0,
    };

    private void ChangeCa()
    {
        var request = new CARequest
        {
            Op = One(
                "set-roots", "set-config", "set-roots-config", "set-provider-state", "delete-provider-state", "increment-provider-serial",
                Rarely() ? "x" : "set-roots"),
            Index = Often() ? model.IndexOf("connect-ca-roots") : 7,
            Roots = [Root() with { Active = Often() }, .. Some(Root) ?? []],
            Configuration = new CAConfiguration
            {
                ClusterId = One("", "c1"),
                Provider = "consul",
                Config = new FreeMap([new("LeafCertTTL", "72h"), new("n", null), new("l", new List<object?> { 1ul, "x" })]),
                State = Meta(),
                ModifyIndex = Often() ? _configurationIndex : 3,
            },
            ProviderState = new CAConsulProviderState { Id = One("p1", "p2", Rarely() ? "" : "p1"), PrivateKey = "k" },
        };
        string result = model.Apply(CommandType.ConnectCa, request, CARequestCodec.Write);
        if (request.Op is "set-config" or "set-roots-config" && result is "true" or "null") _configurationIndex = model.Index;
    }

    private CARoot Root() => new() { Id = One("r1", "r2", "R2", Rarely() ? "" : "r3"), NotBefore = Time(), IntermediateCerts = Some(Name), PrivateKeyBits = 256 };

    private NodeService Service()
    {
        bool isProxy = Often() && random.Next(2) == 0;
        return new NodeService
        {
            Id = Name() + random.Next(2).ToString(CultureInfo.InvariantCulture),
            Service = One("a", "b", "c", "A", "consul"),
            Kind = isProxy ? "connect-proxy" : One("", "", "ingress-gateway"),
            Port = random.Next(2),
            Weights = Often() ? ServiceWeights.Default : null,
            Proxy = isProxy ? new ServiceProxy { DestinationServiceName = OtherName(), Upstreams = Some(Upstream) } : ServiceProxy.None,
        };
    }

    private ProxyUpstream Upstream() => new() { DestinationName = OtherName(), DestinationType = One("", "service", "prepared_query") };

    private string Node() => One("n1", "n2", "n3");

    private string Name() => One("a", "b", "c", "A", Rarely() ? "" : "d");

    private string OtherName() => One("a", "b", "c", "d", "");

    private string NameOrAll() => random.Next(4) == 0 ? "*" : Name();

    private string Gateway() => One("g1", "g2", Rarely() ? "" : "G1");

    private string Subset() => One("", "", "", "v1", "v9");

    private string Protocol() => One("http", "http", "http", "", "tcp", "HTTP", "grpc");

    private string Id() => random.Next(12) switch
    {
        0 => "",
        1 => "zz",
        _ => $"aaaaaaaa-0000-0000-0000-{random.Next(Ids).ToString("d12", CultureInfo.InvariantCulture)}",
    };

    private GoTime Time() => Rarely() ? default : new(63_000_000_000 + random.Next(1000), random.Next(1_000_000_000), null);

    private SortedMap<string>? Meta() => random.Next(4) switch
    {
        0 => SortedMap<string>.Empty,
        1 => SortedMap<string>.Create([new("k", "v")]),
        _ => null,
    };

    /// <summary>Returns null, an empty array, or up to two items.</summary>
    private T[]? Some<T>(Func<T> make) => random.Next(8) switch
    {
        0 => null,
        1 => [],
        < 5 => [make(), make()],
        _ => [make()],
    };

    private string One(params string[] texts) => texts[random.Next(texts.Length)];

    private bool Rarely() => random.Next(8) == 0;

    private bool Often() => random.Next(5) > 0;
}
