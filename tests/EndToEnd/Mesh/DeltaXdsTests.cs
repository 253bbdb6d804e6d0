using System.Text;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Tests.Harness.DeltaClient;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests the delta xDS protocol through a client agent with TLS and ACLs. Each test uses its own services.</summary>
public sealed class DeltaXdsTests(SecuredMesh mesh) : IClassFixture<SecuredMesh>
{
    private const string Denied = "7: permission denied";

    [Fact]
    public async Task Proxy_receives_only_what_changes_even_after_reconnecting()
    {
        using DeltaClient proxy = await StartAsync(mesh, "web");
        Assert.Contains("BEGIN EC PRIVATE KEY", PublicListener(proxy), StringComparison.Ordinal);
        int start = proxy.Updates.Count;
        await mesh.AddEndpointAsync("web", 2);
        await proxy.FollowAsync(() => GetPorts(proxy) is [1, 2]);
        await mesh.AllowAsync("shop", "web");
        await proxy.FollowAsync(() => PublicListener(proxy).Contains("svc/shop$", StringComparison.Ordinal));
        Assert.Equal([(Endpoints, 1), (Listeners, 1)], proxy.Updates.Skip(start).Select(static update => (update.Type, update.Resources.Count)));
        Assert.Matches(
            """xds_server_streams\{version="v3"\} [1-9]""",
            (await mesh.Client.Api.Get($"/v1/agent/metrics?format=prometheus&{ClosedCluster.Manager}")).Text);

        proxy.Reconnect();
        await mesh.AllowAsync("admin", "web");
        await proxy.FollowAsync(() => PublicListener(proxy).Contains("svc/admin$", StringComparison.Ordinal));
        Assert.All(
            proxy.Updates.Where(static update => update.Type != Endpoints).SelectMany(static update => update.Resources),
            static resource => Assert.StartsWith("public_listener", resource.Name, StringComparison.Ordinal));
        Assert.Empty(proxy.Updates.SelectMany(static update => update.Removed));
    }

    [Fact]
    public async Task Stream_needs_write_permission_and_a_supported_Envoy()
    {
        await mesh.RegisterProxyAsync("bank");
        string token = await mesh.CreateTokenAsync("bank");
        Assert.Equal(Denied, await RejectionAsync(""));
        Assert.Equal(Denied, await RejectionAsync(await mesh.CreateTokenAsync("other")));
        Assert.Equal("16: unauthenticated: ACL not found", await RejectionAsync($"{Guid.NewGuid()}"));
        Assert.Equal("3: Envoy 1.17.4 is too old and is not supported by Consul", await RejectionAsync(token, new Version(1, 17, 4)));
        await LoggedAsync("node_id=bank-proxy code=PermissionDenied");

        async Task<string> RejectionAsync(string secret, Version? envoy = null)
        {
            using DeltaClient proxy = mesh.Connect("bank", secret, envoy);
            string status = await proxy.FollowToEndAsync();
            Assert.Empty(proxy.Updates);
            return status;
        }
    }

    [Fact]
    public async Task Stream_waits_for_its_proxy_and_ends_when_it_is_deregistered()
    {
        using DeltaClient proxy = mesh.Connect("late", await mesh.CreateTokenAsync("late"));
        proxy.Send("type.googleapis.com/late");
        await LoggedAsync("ignoring a request for the unknown type type.googleapis.com/late: node_id=late-proxy");
        await mesh.RegisterProxyAsync("late");
        await proxy.FollowAsync();
        (await mesh.Client.Api.Put($"/v1/agent/service/deregister/late-proxy?{ClosedCluster.Manager}")).Expect(200);
        Assert.StartsWith("14: ", await proxy.FollowToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_ends_before_it_gets_the_key_of_another_service()
    {
        using DeltaClient proxy = await StartAsync(mesh, "moved");
        string listener = PublicListener(proxy);
        await mesh.RegisterProxyAsync("moved", destination: "vault");
        Assert.Equal(Denied, await proxy.FollowToEndAsync());
        Assert.Equal(listener, PublicListener(proxy));
    }

    [Fact]
    public async Task Revoked_token_ends_only_its_stream()
    {
        using DeltaClient other = await StartAsync(mesh, "cart");
        string token = await mesh.CreateTokenAsync("cart");
        using DeltaClient revoked = mesh.Connect("cart", token);
        await revoked.FollowAsync(() => GetPorts(revoked) is [1]);
        await mesh.DeleteTokenAsync(token);
        await Until.True(async () => (await mesh.Client.Api.Get($"/v1/agent/services?token={token}")).Status == 403, "the cached token expires");

        await mesh.AddEndpointAsync("cart", 2);
        Assert.Equal("16: unauthenticated: ACL not found", await revoked.FollowToEndAsync());
        Assert.Equal([1], GetPorts(revoked));
        await other.FollowAsync(() => GetPorts(other) is [1, 2]);
        Assert.DoesNotContain(token, mesh.Client.Output.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Deny_arrives_after_the_token_of_the_registration_is_deleted()
    {
        string deployer = await mesh.CreateTokenAsync("orphan");
        (await mesh.Client.Api.Put($"/v1/agent/service/register?token={deployer}", """
            {"Kind":"connect-proxy","ID":"orphan-proxy","Name":"orphan-sidecar-proxy","Port":21000,"Proxy":{"DestinationServiceName":"orphan"}}
            """)).Expect(200);
        await mesh.AllowAsync("shop", "orphan");
        using DeltaClient proxy = mesh.Connect("orphan", await mesh.CreateTokenAsync("orphan"));
        await proxy.FollowAsync(() => PublicListener(proxy).Contains("svc/shop$", StringComparison.Ordinal));

        await mesh.DeleteTokenAsync(deployer);
        await LoggedAsync("proxy orphan-proxy: reading the mesh with Envoy's token");
        (await mesh.Server.Api.Delete($"/v1/connect/intentions/exact?source=shop&destination=orphan&{ClosedCluster.Manager}")).Expect(200);
        await proxy.FollowAsync(() => !PublicListener(proxy).Contains("svc/shop$", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Requests_are_not_read_before_the_stream_is_authorized()
    {
        using DeltaClient anonymous = mesh.Connect("absent", ""), early = mesh.Connect("early", await mesh.CreateTokenAsync("early"));
        Assert.Equal(Denied, await anonymous.FollowToEndAsync());

        early.Send("type.googleapis.com/first");
        early.Send("type.googleapis.com/second");
        await LoggedAsync("type.googleapis.com/first: node_id=early-proxy");
        await mesh.AddEndpointAsync("early", 1);
        Assert.DoesNotContain("type.googleapis.com/second", mesh.Client.Output.Text, StringComparison.Ordinal);
        await mesh.RegisterProxyAsync("early");
        await LoggedAsync("type.googleapis.com/second: node_id=early-proxy");
    }

    [Fact]
    public async Task Values_that_Envoy_rejects_are_not_stored()
    {
        const string Permissions = """ "Permissions":[{"Action":"deny","HTTP":{"PathRegex":"/(?!public).*"}}] """;
        (await WriteAsync("config", """{"Kind":"service-defaults","Name":"strict","Protocol":"http"}""")).Expect(200);
        AgentResponse[] writes =
        [
            await WriteAsync("config", $$"""{"Kind":"service-intentions","Name":"strict","Sources":[{"Name":"shop",{{Permissions}}}]}"""),
            await WriteAsync("connect/intentions/exact", $$"""{ {{Permissions}} }""", "&source=shop&destination=strict"),
        ];
        Assert.All(writes, static write => Assert.Contains("is not a regular expression in RE2 syntax", write.Text, StringComparison.Ordinal));
        (await mesh.Client.Api.Get($"/v1/config/service-intentions/strict?{ClosedCluster.Manager}")).Expect(404);

        async Task<AgentResponse> WriteAsync(string path, string body, string query = "") =>
            await mesh.Client.Api.Put($"/v1/{path}?{ClosedCluster.Manager}{query}", body);
    }

    [Fact]
    public async Task Rejection_and_stale_nonce_are_logged_and_cause_no_response()
    {
        using DeltaClient proxy = await StartAsync(mesh, "picky");
        await mesh.AddEndpointAsync("picky", 2);
        DeltaUpdate rejected = (await proxy.ReceiveAsync())!;
        for (int repeat = 0; repeat < 100; repeat++) proxy.Send(Endpoints, nonce: rejected.Nonce, error: "cannot use this");
        await LoggedAsync($"the client rejected a response of type {Endpoints}: cannot use this: node_id=picky-proxy");
        await LoggedAsync($"ignoring the stale nonce {rejected.Nonce} of type {Endpoints}: node_id=picky-proxy");
        await CountsAsync(1);

        await mesh.AddEndpointAsync("picky", 3);
        DeltaUpdate next = (await proxy.ReceiveAsync())!;
        Assert.Equal([1, 2, 3], DeltaClient.GetPorts(next.Resources.Single()));
        Assert.InRange(mesh.Client.Output.Text.Split("node_id=picky-proxy").Length - 1, 2, 20);
        proxy.Accept(next);
        await CountsAsync(0);

        Task CountsAsync(int rejected) => Until.True(
            async () => (await mesh.Client.Api.Get($"/v1/agent/metrics?format=prometheus&{ClosedCluster.Manager}")).Text
                .Contains($"xds_server_rejected_resources{{proxy=\"picky-proxy\"}} {rejected}", StringComparison.Ordinal),
            $"the gauge is {rejected}");
    }

    [Fact]
    public async Task Client_that_stops_reading_is_sent_one_update_and_later_the_newest()
    {
        using DeltaClient stuck = await StartAsync(mesh, "slow"), other = mesh.Connect("slow", await mesh.CreateTokenAsync("slow"));
        int start = stuck.Updates.Count;
        for (int port = 2; port <= 6; port++)
        {
            await mesh.AddEndpointAsync("slow", port);
            await other.FollowAsync(() => GetPorts(other).Length == port);
        }

        await stuck.FollowAsync(() => GetPorts(stuck).Length == 6);
        Assert.InRange(stuck.Updates.Count - start, 1, 3);
    }

    [Fact]
    public async Task Invalid_escape_hatch_ends_the_stream_with_the_cause()
    {
        await mesh.RegisterProxyAsync("custom", config: """{"envoy_public_listener_json":"{"}""");
        using DeltaClient proxy = mesh.Connect("custom", await mesh.CreateTokenAsync("custom"));
        Assert.Matches("^14: failed to generate all xDS resources from the snapshot: .*envoy_public_listener_json", await proxy.FollowToEndAsync());
        Assert.Empty(proxy[Listeners]);
    }

    [Fact]
    public async Task Running_sidecar_with_an_invalid_escape_hatch_loses_its_public_listener_only_for_a_deny()
    {
        await mesh.AllowAsync("shop", "typo");
        using DeltaClient proxy = await StartAsync(mesh, "typo");
        await proxy.FollowAsync(() => PublicListener(proxy).Contains("svc/shop$", StringComparison.Ordinal));
        await mesh.RegisterProxyAsync("typo", config: """{"envoy_local_cluster_json":"{"}""");
        await LoggedAsync("keeping the last resources, because the configuration is invalid: envoy_local_cluster_json");

        (await mesh.Server.Api.Delete($"/v1/connect/intentions/exact?source=shop&destination=typo&{ClosedCluster.Manager}")).Expect(200);
        await proxy.FollowAsync(() => proxy[Listeners].Count == 1);
        Assert.StartsWith("typo-db", Assert.Single(proxy[Listeners].Keys), StringComparison.Ordinal);
        await mesh.RegisterProxyAsync("typo");
        await proxy.FollowAsync(() => proxy[Listeners].Count == 2);
    }

    [Fact]
    public async Task Dynamic_updates_deliver_secrets_and_rules_separately_and_drain_only_for_a_deny()
    {
        const string Secrets = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret";
        const string Filters = "type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig";
        await mesh.RegisterProxyAsync("agile", config: """{"envoy_dynamic_updates":true}""");
        using DeltaClient proxy = mesh.Connect("agile", await mesh.CreateTokenAsync("agile"));
        await proxy.FollowAsync();
        Assert.DoesNotContain("BEGIN", PublicListener(proxy), StringComparison.Ordinal);
        proxy.Send(Secrets, ["leaf", "roots"]);
        await ExpectAsync(Secrets, "", "BEGIN CERTIFICATE");
        await ExpectAsync(Secrets, "", "BEGIN EC PRIVATE KEY");
        proxy.Send(Filters, ["intentions"]);
        await ExpectAsync(Filters, "0-", "connect_authz");

        await mesh.AllowAsync("shop", "agile");
        await ExpectAsync(Filters, "0-", "svc/shop$");
        (await mesh.Server.Api.Delete($"/v1/connect/intentions/exact?source=shop&destination=agile&{ClosedCluster.Manager}")).Expect(200);
        await ExpectAsync(Filters, "1-", "connect_authz");
        await ExpectAsync(Listeners, "1-", "intentions-1");

        async Task ExpectAsync(string type, string version, string content)
        {
            DeltaUpdate update;
            while ((update = (await proxy.ReceiveAsync())!).Type is Clusters or Endpoints) proxy.Accept(update);
            proxy.Send(update.Type, nonce: update.Nonce);
            Assert.Equal(type, update.Type);
            Assert.StartsWith(version, Assert.Single(update.Resources).Version, StringComparison.Ordinal);
            Assert.Contains(content, Encoding.UTF8.GetString(update.Resources[0].Encoded), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Nomad_finds_the_port_and_an_Envoy_version()
    {
        string self = (await mesh.Client.Api.Get($"/v1/agent/self?{ClosedCluster.Manager}")).Text;
        Assert.Contains($"\"GRPCPort\":{mesh.GrpcPort},", self, StringComparison.Ordinal);
        Assert.Contains("\"xDS\":{\"SupportedProxies\":{\"envoy\":[\"1.35.12\",", self, StringComparison.Ordinal);
        Assert.Contains($"\"Port\":{mesh.GrpcPort},\"Ports\":{{\"Plaintext\":-1,\"TLS\":{mesh.GrpcPort}}}", self, StringComparison.Ordinal);
    }

    /// <summary>Registers a proxy whose upstream has one endpoint on port 1, and follows its stream until it has that endpoint.</summary>
    internal static async Task<DeltaClient> StartAsync(SecuredMesh mesh, string service)
    {
        await mesh.AddEndpointAsync(service, 1);
        await mesh.RegisterProxyAsync(service);
        DeltaClient proxy = mesh.Connect(service, await mesh.CreateTokenAsync(service));
        await proxy.FollowAsync(() => GetPorts(proxy) is [1]);
        return proxy;
    }

    internal static int[] GetPorts(DeltaClient proxy) => [.. proxy[Endpoints].Values.SelectMany(DeltaClient.GetPorts)];

    private static string PublicListener(DeltaClient proxy) => Encoding.UTF8.GetString(
        proxy[Listeners].Values.Single(static listener => listener.Name.StartsWith("public_listener", StringComparison.Ordinal)).Encoded);

    private Task LoggedAsync(string text) => Until.True(() => mesh.Client.Output.Contains(text), () => $"{text} in {mesh.Client.Output.Text}");
}
