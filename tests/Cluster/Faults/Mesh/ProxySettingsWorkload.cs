using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// Changes the access log, the mutual TLS mode and the JWT provider of a transparent sidecar. Its public listener must converge on the
/// stored entries, and must never admit the source of its intention without a JWT.
/// </summary>
internal sealed class ProxySettingsWorkload(Round round) : Workload
{
    private const string Permissive = "permissive";

    private readonly string _service = $"{round.Name}-orders", _source = $"{round.Name}-shop", _provider = $"{round.Name}-login";
    private readonly byte[] _keySet = CreateKeySet();
    private readonly List<Dataplane> _dataplanes = [];
    private int _lastNumber;

    public override async Task StartAsync()
    {
        await round.RetryAsync(MeshRequests.PutEntry(new { Kind = "mesh", AllowEnablingPermissiveMutualTLS = true }));
        foreach (ApiRequest request in (ApiRequest[])[SetAccessLog(), SetMode("strict"), SetIssuer()]) await round.RetryAsync(request);
        await round.RetryAsync(MeshRequests.PutEntry(new
        {
            Kind = "service-intentions",
            Name = _service,
            JWT = new { Providers = new[] { new { Name = _provider } } },
            Sources = new[] { new { Name = _source, Action = "allow" } },
        }));
        await round.RetryAsync(MeshRequests.RegisterSidecar(_service, _service, 20_000, mode: "transparent"));

        // Two streams of one proxy: at the leader, which most faults hit, and at the read replica.
        string token = (await round.CreateTokenAsync(_service)).Secret;
        foreach (ClusterAgent server in (ClusterAgent[])[round.Leader, round.Deployment.Replica])
        {
            var dataplane = new Dataplane(round, _service, token, Array.IndexOf(round.Deployment.Servers, server));
            dataplane.Start(update => Inspect(dataplane, update));
            _dataplanes.Add(dataplane);
        }

        await CheckAsync();
        round.Repeat(1.5, random =>
        {
            ApiRequest change = random.Next(5) switch
            {
                // The proxy defaults affect every proxy, so they change least often.
                0 => SetAccessLog(),
                1 or 2 => SetMode(random.Pick(["strict", Permissive])),
                _ => SetIssuer(),
            };
            return round.SendAsync(random, change with { Timeout = MeshRequests.ChangeTimeout });
        });
    }

    public override async Task CheckAsync()
    {
        foreach (Dataplane dataplane in _dataplanes)
            await round.UntilAsync(() => IsCurrentAsync(dataplane), $"{dataplane} has the stored access log, TLS mode and JWT issuer");
    }

    private static byte[] CreateKeySet()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ECPoint point = key.ExportParameters(includePrivateParameters: false).Q;
        var jwk = new { kty = "EC", crv = "P-256", x = Base64Url.EncodeToString(point.X), y = Base64Url.EncodeToString(point.Y) };
        return JsonSerializer.SerializeToUtf8Bytes(new { keys = new[] { jwk } });
    }

    private static bool Mentions(byte[] message, string text) => message.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0;

    /// <summary>Returns the <c>rules</c> of the connection manager's RBAC filter. Without them, Envoy would allow everything.</summary>
    private static byte[] FindRules(DeltaResource listener) => Assert.Single(
        Proto.Find(listener.Encoded, 3, 3, 4)
            .Where(filter => Proto.Text(filter, 1).EndsWith(".HttpConnectionManager", StringComparison.Ordinal))
            .SelectMany(manager => Proto.Find(manager, 2, 5))
            .Where(filter => Proto.Text(filter, 1) == "envoy.filters.http.rbac")
            .SelectMany(filter => Proto.Find(filter, 4, 2, 1)));

    private ApiRequest SetAccessLog() => MeshRequests.PutEntry(new
    {
        Kind = "proxy-defaults",
        Name = "global",
        AccessLogs = new { Enabled = true, Type = "file", Path = $"/var/log/{round.Name}-{++_lastNumber}.log" },
    });

    private ApiRequest SetMode(string mode) =>
        MeshRequests.PutEntry(new { Kind = "service-defaults", Name = _service, Protocol = "http", MutualTLSMode = mode });

    private ApiRequest SetIssuer() => MeshRequests.PutEntry(new
    {
        Kind = "jwt-provider",
        Name = _provider,
        Issuer = $"issuer-{++_lastNumber}.example",
        JSONWebKeySet = new { Local = new { JWKS = _keySet } },
    });

    private void Inspect(Dataplane dataplane, DeltaUpdate update)
    {
        foreach (DeltaResource listener in update.Resources.Where(HeldResources.IsPublic))
        {
            byte[] rules = FindRules(listener);
            bool requiresJwt = Mentions(rules, $"jwt_payload_{_provider}");
            Assert.True(requiresJwt || !Mentions(rules, _source), $"{dataplane} admits {_source} without a JWT");
            ReportProgress();
        }
    }

    private async Task<bool> IsCurrentAsync(Dataplane dataplane)
    {
        string path = (await round.ReadAsync("config/proxy-defaults/global")).GetProperty("AccessLogs").GetProperty("Path").GetString()!;
        string issuer = (await round.ReadAsync($"config/jwt-provider/{_provider}")).GetProperty("Issuer").GetString()!;
        JsonElement mode = (await round.ReadAsync($"config/service-defaults/{_service}")).GetProperty("MutualTLSMode");
        if (dataplane.Held.PublicListener is not { } listener) return false;
        byte[] rules = FindRules(listener);
        return Mentions(rules, _source) && Mentions(rules, issuer) && Mentions(listener.Encoded, path)
            && Mentions(listener.Encoded, "permissive_public_listener") == mode.ValueEquals(Permissive);
    }
}
