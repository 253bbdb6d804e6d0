using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Net.Tests.Tls;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// Writes and deletes an API gateway, its certificate and a conflicting route, and changes a backend's protocol. The statuses and the
/// gateway's listeners must converge on what the stored entries imply, according to a reference model of binding.
/// </summary>
internal sealed class ApiGatewayWorkload(Round round) : Workload
{
    private const int HttpPort = 8080, TlsPort = 8443, TcpPort = 8081;

    /// <summary>The name of the gateway, its certificate and its permanent routes.</summary>
    private readonly string _name = $"{round.Name}-gateway";
    private readonly string _backend = $"{round.Name}-backend", _rival = $"{round.Name}-rival";
    private Dataplane? _dataplane;

    public override async Task StartAsync()
    {
        (ApiRequest On, ApiRequest Off)[] switches =
        [
            (PutGateway(), ApiRequest.Delete($"config/api-gateway/{_name}")),
            (PutCertificate(), ApiRequest.Delete($"config/inline-certificate/{_name}")),
            (PutTcpRoute(_rival), ApiRequest.Delete($"config/tcp-route/{_rival}")),
            (SetProtocol("http"), SetProtocol("tcp")),
        ];
        foreach (ApiRequest request in switches.Select(each => each.On).Concat([PutHttpRoute(), PutTcpRoute(_name)]))
            await round.RetryAsync(request);
        await round.RetryAsync(MeshRequests.Register(new { Kind = "api-gateway", ID = _name, Service = _name }));
        _dataplane = new Dataplane(round, _name, await CreateTokenAsync(), Array.IndexOf(round.Deployment.Servers, round.Leader));
        _dataplane.Start(_ => ReportProgress());
        await CheckAsync();

        round.Repeat(0.7, random =>
        {
            (ApiRequest on, ApiRequest off) = random.Pick(switches);
            return round.SendAsync(random, (random.Next(3) > 0 ? on : off) with { Timeout = MeshRequests.ChangeTimeout });
        });
    }

    public override async Task CheckAsync()
    {
        await round.UntilAsync(HasStatusesAsync, $"the statuses of {_name} and its routes follow from the stored entries");
        await round.UntilAsync(HasListenersAsync, $"{_dataplane} has the listeners that follow from the stored entries");
    }

    /// <summary>Returns the sorted conditions as <c>Type/listener=Reason</c>, or nothing for a missing entry.</summary>
    private static IEnumerable<string> FormatConditions(JsonElement? entry) =>
        entry?.GetProperty("Status").GetProperty("Conditions") is { ValueKind: JsonValueKind.Array } conditions
            ? conditions.EnumerateArray().Select(condition => $"{condition.GetProperty("Type")}/"
                + $"{condition.GetProperty("Resource").GetProperty("SectionName")}={condition.GetProperty("Reason")}").Order()
            : [];

    private ApiRequest PutGateway()
    {
        var tls = new { Certificates = new[] { new { Kind = "inline-certificate", Name = _name } } };
        object[] listeners =
        [
            new { Name = "web", Port = HttpPort, Protocol = "http" }, new { Name = "tls", Port = TlsPort, Protocol = "http", TLS = tls },
            new { Name = "raw", Port = TcpPort, Protocol = "tcp" },
        ];
        return MeshRequests.PutEntry(new { Kind = "api-gateway", Name = _name, Listeners = listeners });
    }

    private ApiRequest PutCertificate()
    {
        using var ca = new TestCa();
        using X509Certificate2 certificate = ca.Issue("shop.example", ["shop.example"]);
        using ECDsa key = certificate.GetECDsaPrivateKey()!;
        (string pem, string keyPem) = (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
        return MeshRequests.PutEntry(new { Kind = "inline-certificate", Name = _name, Certificate = pem, PrivateKey = keyPem });
    }

    private ApiRequest PutHttpRoute()
    {
        object[] rules = [new { Services = new[] { new { Name = _backend } } }];
        return MeshRequests.PutEntry(new { Kind = "http-route", Name = _name, Parents = CreateParents(), Rules = rules });
    }

    private ApiRequest PutTcpRoute(string name) => MeshRequests.PutEntry(
        new { Kind = "tcp-route", Name = name, Parents = CreateParents(), Services = new[] { new { Name = $"{name}-db" } } });

    private object[] CreateParents() => [new { Kind = "api-gateway", Name = _name }];

    private ApiRequest SetProtocol(string protocol) =>
        MeshRequests.PutEntry(new { Kind = "service-defaults", Name = _backend, Protocol = protocol });

    private async Task<string> CreateTokenAsync()
    {
        await round.RetryAsync(ApiRequest.PutJson("acl/policy", new { Name = _name, Rules = "mesh = \"read\"" }));
        return (await round.CreateTokenAsync(_name, policy: _name)).Secret;
    }

    private async Task<JsonElement?> FindAsync(string kind, string name) => (await round.ReadAsync($"config/{kind}")).EnumerateArray()
        .Select(entry => (JsonElement?)entry).FirstOrDefault(entry => entry!.Value.GetProperty("Name").ValueEquals(name));

    private async Task<BindingModel> ReadModelAsync() => new(
        HasGateway: await FindAsync("api-gateway", _name) is not null,
        HasCertificate: await FindAsync("inline-certificate", _name) is not null,
        HasRival: await FindAsync("tcp-route", _rival) is not null,
        IsHttp: (await round.ReadAsync($"config/service-defaults/{_backend}")).GetProperty("Protocol").ValueEquals("http"));

    private async Task<bool> HasStatusesAsync()
    {
        BindingModel model = await ReadModelAsync();
        return FormatConditions(await FindAsync("api-gateway", _name)).SequenceEqual(model.GatewayConditions.Order())
            && FormatConditions(await FindAsync("http-route", _name)).SequenceEqual(model.GetRouteConditions(isValid: model.IsHttp))
            && FormatConditions(await FindAsync("tcp-route", _name)).SequenceEqual(model.GetRouteConditions(isValid: true))
            && (await FindAsync("bound-api-gateway", _name)).HasValue == model.HasGateway;
    }

    private async Task<bool> HasListenersAsync() => (await ReadModelAsync()).OpenPorts.Select(port => $"{port}").Order()
        .SequenceEqual(_dataplane!.Held.Listeners.Select(listener => listener.Name.Split(':')[^1]).Order());

    /// <summary>What the manual promises for this workload's entries.</summary>
    private sealed record BindingModel(bool HasGateway, bool HasCertificate, bool HasRival, bool IsHttp)
    {
        public string[] GatewayConditions => !HasGateway ? [] :
        [
            $"Accepted/={(HasCertificate ? "Accepted" : "InvalidCertificates")}",
            "Conflicted/web=NoConflict", "Conflicted/tls=NoConflict", $"Conflicted/raw={(HasRival ? "RouteConflict" : "NoConflict")}",
            "ResolvedRefs/web=ResolvedRefs", "ResolvedRefs/raw=ResolvedRefs",
            $"ResolvedRefs/tls={(HasCertificate ? "ResolvedRefs" : "InvalidCertificateRef")}",
        ];

        public IEnumerable<int> OpenPorts
        {
            get
            {
                if (HasGateway && IsHttp) yield return HttpPort;
                if (HasGateway && IsHttp && HasCertificate) yield return TlsPort;
                if (HasGateway && !HasRival) yield return TcpPort;
            }
        }

        public string[] GetRouteConditions(bool isValid) =>
        [
            $"Accepted/={(isValid ? "Accepted" : "InvalidDiscoveryChain")}",
            $"Bound/={(!HasGateway ? "GatewayNotFound" : isValid ? "Bound" : "FailedToBind")}",
        ];
    }
}
