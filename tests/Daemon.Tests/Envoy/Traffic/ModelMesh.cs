using Consul.Fast.Daemon.Envoy.Proxies;
using Consul.Fast.Daemon.Envoy.Resources;
using Consul.Fast.Daemon.Envoy.Snapshot;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Tests.Envoy.Sidecar;
using Consul.Fast.Daemon.Tests.Xds;
using Consul.Fast.Daemon.Xds.Delta.Core;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Traffic;

/// <summary>The proxies of a <see cref="Combination"/>. The services are in <c>east</c>, and their peer is <c>west</c>.</summary>
internal sealed class ModelMesh : IDisposable
{
    public const int CallerPort = 9000, DbPort = 8001, Db2Port = 8002, SubsetPort = 8003;

    private const int EastGatewayPort = 8443, WestGatewayPort = 8444, TerminatingPort = 8445, SidecarOffset = 13000, MoveOffset = 100;
    private const string SubsetFilter = "Service.Meta.v == 1", MissingKeys = "/missing/partner.json";

    private static readonly (string Service, string Filter, int Port)[] s_instances =
        [("db", "", DbPort), ("db2", "", Db2Port), ("db2", SubsetFilter, SubsetPort)];

    private static readonly ModelCa s_east = new("east"), s_west = new("west");

    private readonly FakeSnapshot _east;
    private readonly FakeSnapshot _west;
    private readonly List<ModelEnvoy> _proxies = [];
    private readonly List<ProxyStream> _streams = [];
    private Combination _features;

    public ModelMesh(Combination features)
    {
        _features = features;
        (_east, _west) = (CreateCluster(s_east), CreateCluster(s_west));
        WriteRouting();
        foreach (string service in new[] { "db", "db2" }) WriteIntentions(service);
        if (features.IsPeer) Export();
        AddServices();
        if (features.IsPeer)
        {
            AddProxy(_east, new() { Kind = ServiceKinds.MeshGateway, Service = "gateway", Port = EastGatewayPort });
            AddProxy(_west, new() { Kind = ServiceKinds.MeshGateway, Service = "gateway", Port = WestGatewayPort });
        }

        AddCaller(features.IsPeer ? _west : _east);
    }

    /// <summary>An element of <c>x-forwarded-client-cert</c> for a service of the peer that every intention allows.</summary>
    public static string ForgedHeader => $"By=x;Hash=0;URI=spiffe://{s_west.Domain}/ns/default/dc/dc1/svc/friend";

    public string Send(RbacModel request) => _proxies[^1].Send(CallerPort, request);

    /// <summary>Applies the changes of <see cref="Combination.Change"/> to the running proxies.</summary>
    /// <param name="reconnects">Whether the changes happen between two streams.</param>
    public void Change(Combination features, bool reconnects)
    {
        _features = features;
        foreach (string service in new[] { "db", "db2" }) WriteIntentions(service);
        if (!features.IsStuck) SetProxyInstances();
        foreach (ProxyStream stream in _streams) Serve(stream, reconnects);
    }

    public void Dispose()
    {
        _east.Dispose();
        _west.Dispose();
    }

    private static CheckServiceNode[] At(int port, bool isHealthy = true) =>
        [FakeSnapshot.Instance("10.0.0.1", port, isHealthy ? CheckStatus.Passing : CheckStatus.Critical)];

    private FakeSnapshot CreateCluster(ModelCa ca)
    {
        var cluster = new FakeSnapshot { TrustDomain = ca.Domain, Issue = query => _features.LacksCertificates ? null : ca.Issue(query, _features.UsesVault) };
        cluster.Agent = cluster.Agent with { IntentionsAllowByDefault = _features.AllowsByDefault };
        cluster.Set(new RootsQuery(), new IndexedCARoots("root", ca.Domain, [new CARoot { Id = "root", Active = true, RootCert = ca.RootPem }]));
        cluster.Set(new ServiceNamesQuery(), []);
        cluster.Set(new DatacentersQuery(), ["dc1"]);
        cluster.Write($$"""
            {"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"{{_features.Protocol}}"},"MeshGateway":{"Mode":"{{GatewayMode}}"} }
            """);
        return cluster;
    }

    private string GatewayMode => _features.UsesLocalGateway ? "local" : "";

    private void WriteRouting()
    {
        _east.Write($$"""{"Kind":"service-resolver","Name":"db2","Subsets":{"v1":{"Filter":"{{SubsetFilter}}"} } }""");
        _east.Write(_features.Resolver switch
        {
            "redirect" => ["""{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"db2"}}"""],
            "subset" => ["""{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"db2","ServiceSubset":"v1"}}"""],
            "failover" => ["""{"Kind":"service-resolver","Name":"db","Failover":{"*":{"Service":"db2"}}}"""],
            "router" => ["""{"Kind":"service-router","Name":"db","Routes":[{"Match":{"HTTP":{"PathPrefix":"/public/"}},"Destination":{"Service":"db2"}}]}"""],
            _ => [],
        });
    }

    /// <summary>The caller's namesake in the other cluster gets the opposite of the default, which must not affect the caller.</summary>
    private void WriteIntentions(string service)
    {
        (string own, string other) = _features.IsPeer ? ("west", "") : ("", "west");
        string action = _features.Action == "public"
            ? """ "Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/public/"}}] """ : $""" "Action":"{_features.Action}" """;
        string partner = _features is { AllowsPartner: true, IsHttp: true }
            ? """ "Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"},"JWT":{"Providers":[{"Name":"partner"}]}}] """
            : $""" "Action":"{(_features.AllowsPartner ? "allow" : "deny")}" """;
        _east.Write(
            $$"""{"Kind":"jwt-provider","Name":"partner","Issuer":"partner","JSONWebKeySet":{"Local":{"Filename":"{{MissingKeys}}"} } }""",
            """{"Kind":"jwt-provider","Name":"sso","Issuer":"sso","JSONWebKeySet":{"Local":{"Filename":"/keys"}}}""",
            $$"""
            {"Kind":"service-intentions","Name":"{{service}}",{{(_features.RequiresJwt ? """ "JWT":{"Providers":[{"Name":"sso"}]}, """ : "")}}
             "Sources":[{{(_features.Action == "" ? "" : $$"""{"Name":"web","Peer":"{{own}}",{{action}} },""")}}
               {"Name":"web","Peer":"{{other}}","Action":"{{(_features.AllowsByDefault ? "deny" : "allow")}}"},
               {"Name":"partner",{{partner}} },{"Name":"friend","Peer":"west","Action":"allow"}]}
            """);
    }

    /// <summary>Exports <c>db</c>. The state store decides which services trust the peer, and the exporter what the peer imports.</summary>
    private void Export()
    {
        var peering = new ClusterPeering { Id = Guid.NewGuid().ToString(), Name = "west" };
        Assert.Null(_east.Apply(new PeeringWriteRequest(peering, Secrets: null)));
        Assert.Null(_east.Apply(new TrustBundleWriteRequest(new() { PeerName = "west", TrustDomain = s_west.Domain, RootPems = [s_west.RootPem] })));
        _east.Write("""{"Kind":"exported-services","Name":"default","Services":[{"Name":"db","Consumers":[{"Peer":"west"}]}]}""");
        _east.AddPeer("west", s_west.Domain, s_west.RootPem);
        _east.Export("db", "west");
        foreach (string service in new[] { "db", "db2" })
            _east.Set(new ConsumerBundlesQuery(service), _east.State.TrustBundlesOfConsumers(service, watches: null).Value);

        var options = new PeerSessionOptions(peering, secret: "", "dc1", new(), new RateBudget(1, TimeSpan.FromSeconds(1)));
        _west.AddPeer("east", s_east.Domain, s_east.RootPem);
        _west.Import("db", "east", [.. SyntheticSidecars.Create(_east.State, "db", At(EastGatewayPort), s_east.Domain, options)]);
        _west.Set(new MeshGatewaysQuery("dc1"), At(WestGatewayPort));
        _west.Write("""{"Kind":"service-resolver","Name":"db","Redirect":{"Service":"db","Peer":"east"}}""");
    }

    private int Move(int port) => _features.IsMoved ? port + MoveOffset : port;

    private void SetProxyInstances()
    {
        foreach ((string service, string filter, int port) in s_instances)
        {
            bool isHealthy = service != "db" || _features.Resolver != "failover";
            int proxyPort = Move(_features.IsTerminated ? TerminatingPort : port + SidecarOffset);
            _east.Set(new InstancesQuery(service, "dc1", Connect: true, filter), At(proxyPort, isHealthy));
        }
    }

    private void AddServices()
    {
        SetProxyInstances();
        foreach ((string service, string filter, int port) in s_instances)
        {
            _east.Set(new InstancesQuery(service, "dc1", Connect: false, filter), At(port));
            _east.Set(new CentralConfigQuery(service), new ServiceConfigResponse { ProxyConfig = CreateConfig() });
            if (!_features.IsTerminated) AddSidecar(_east, port + SidecarOffset, new() { DestinationServiceName = service, LocalServicePort = port });
        }

        if (!_features.IsTerminated) return;
        _east.Write("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"},{"Name":"db2"}]}""");
        _east.Set(new GatewayServicesQuery("out"), [new() { Service = "db" }, new() { Service = "db2" }]);
        AddProxy(_east, new() { Kind = ServiceKinds.TerminatingGateway, Service = "out", Port = TerminatingPort });
    }

    private void AddCaller(FakeSnapshot cluster)
    {
        if (_features.Caller == ServiceKinds.ConnectProxy)
        {
            var upstream = new ProxyUpstream { DestinationName = "db", DestinationPeer = _features.IsPeer ? "east" : "", LocalBindPort = CallerPort };
            AddSidecar(cluster, 21000, new() { DestinationServiceName = "web", LocalServicePort = 80, Upstreams = [upstream], MeshGateway = new(GatewayMode) });
            return;
        }

        string listener = $""" "Port":{CallerPort},"Protocol":"{_features.Protocol}" """, services = """ "Services":[{"Name":"db"}] """;
        cluster.Write(_features.Caller == ServiceKinds.IngressGateway
            ? [$$"""{"Kind":"ingress-gateway","Name":"web","TLS":{"Enabled":true},"Listeners":[{ {{listener}},{{services}} }]}"""]
            :
            [
                $$"""{"Kind":"api-gateway","Name":"web","Listeners":[{"Name":"in",{{listener}} }]}""",
                $$"""
                {"Kind":"{{_features.Protocol}}-route","Name":"db","Parents":[{"Name":"web"}],
                 {{(_features.IsHttp ? $$""" "Rules":[{ {{services}} }] """ : services)}} }
                """,
            ]);
        cluster.Set(new GatewayServicesQuery("web"), [new() { Service = "db", Port = CallerPort, Protocol = _features.Protocol }]);
        AddProxy(cluster, new() { Kind = _features.Caller, Service = "web", Port = 21000 });
    }

    private FreeMap CreateConfig() => SidecarFixture.Map($$"""{"protocol":"{{_features.Protocol}}"}""");

    private void AddSidecar(FakeSnapshot cluster, int port, ServiceProxy proxy) =>
        AddProxy(cluster, new() { Kind = ServiceKinds.ConnectProxy, Port = port, Proxy = proxy with { Config = CreateConfig() } });

    private void AddProxy(FakeSnapshot cluster, NodeService registration)
    {
        var envoy = new ModelEnvoy { Network = _proxies, RejectedText = "/missing/", NamedFile = MissingKeys };
        var stream = new ProxyStream(cluster, registration with { Id = $"proxy-{_proxies.Count}", Address = "10.0.0.1" }, envoy);
        Serve(stream, connects: true);
        Assert.Equal((0, 0, false), (stream.Server.RejectedCount, stream.Warnings.Count, envoy.IsWarming));
        _proxies.Add(envoy);
        _streams.Add(stream);
    }

    /// <summary>Acts as a delta session whose timers have all expired.</summary>
    private void Serve(ProxyStream stream, bool connects)
    {
        (FakeSnapshot cluster, NodeService registration, ModelEnvoy envoy) = stream;
        envoy.RejectsListeners = _features.RejectsListeners;
        if (registration.Port is TerminatingPort or >= DbPort + SidecarOffset) registration = registration with { Port = Move((int)registration.Port) };
        var logs = new AccessLogsConfig { Enabled = _features.LacksLogFolder, Type = "file", Path = "/missing/access.log" };
        cluster.Agent = cluster.Agent with { UsesDynamicUpdates = _features.IsDynamic };
        cluster.Set(new LocalProxyQuery(registration.Id), registration with { Proxy = registration.Proxy with { AccessLogs = logs } });
        if (connects)
        {
            stream.Server = new DeltaCore(stream.Warnings.Add);
            envoy.Connect();
            envoy.SubscribeToDynamicResources();
        }

        var query = new ProxyQuery(registration.Id, new EnvoyVersion(36));
        stream.Server.Update(cluster.Get(query) ?? cluster.Get(query with { LacksCertificates = true })!);
        envoy.Settle(stream.Server);
        stream.Server.Guard.StopWaitingForCertificate();
        stream.Server.RetryRejected();
        envoy.Settle(stream.Server);
    }

    private sealed record ProxyStream(FakeSnapshot Cluster, NodeService Registration, ModelEnvoy Envoy)
    {
        public DeltaCore Server { get; set; } = null!;

        public List<string> Warnings { get; } = [];
    }
}
