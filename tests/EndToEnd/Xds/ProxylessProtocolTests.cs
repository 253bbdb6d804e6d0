using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Xds;

/// <summary>The state-of-the-world protocol on a client agent with ACLs, whose server has Connect disabled.</summary>
public sealed class ProxylessProtocolTests(ProxylessProtocolTests.Cluster cluster) : IClassFixture<ProxylessProtocolTests.Cluster>
{
    private const string Manager = "11111111-1111-1111-1111-111111111111";
    private const string Web = "web|web.default.dc1";
    private const string Db = "db|db.default.dc1";

    [Fact]
    public async Task The_node_token_takes_precedence_over_the_header_and_the_default_token()
    {
        (_, string web) = await cluster.CreateTokenAsync("web");
        using AdsCall byNode = cluster.Connect(headerToken: Manager);
        Send(byNode, DeltaClient.Endpoints, [Db], nodeToken: web);
        Assert.Empty(await ReceivePortsAsync(byNode));
        Send(byNode, DeltaClient.Endpoints, [Db, Web]);
        Assert.Equal(80, Assert.Single(await ReceivePortsAsync(byNode)));

        using AdsCall byHeader = cluster.Connect(headerToken: Manager);
        Send(byHeader, DeltaClient.Endpoints, [Db]);
        Assert.Equal(5432, Assert.Single(await ReceivePortsAsync(byHeader)));

        using AdsCall anonymous = cluster.Connect();
        Send(anonymous, DeltaClient.Endpoints, [Web]);
        Assert.Empty(await ReceivePortsAsync(anonymous));
        (await cluster.Client.Api.Put($"/v1/agent/token/default?token={Manager}", $$"""{"Token":"{{web}}"}""")).Expect(200);
        Send(anonymous, DeltaClient.Endpoints, [Web]);
        Assert.Equal("14: the token of the stream has changed", await ReceiveStatusAsync(anonymous));

        using AdsCall byDefault = cluster.Connect();
        Send(byDefault, DeltaClient.Endpoints, [Web]);
        Assert.Equal(80, Assert.Single(await ReceivePortsAsync(byDefault)));
    }

    [Fact]
    public async Task Rejections_stale_nonces_and_unknown_types_cause_no_response()
    {
        using AdsCall call = cluster.Connect();
        Send(call, DeltaClient.Endpoints, [Web], nodeToken: Manager);
        string nonce = Proto.Text((await call.ReceiveAsync())!, 5);
        for (int i = 0; i < 20; i++) Send(call, DeltaClient.Endpoints, [Web], nonce: nonce, error: "no good");
        Send(call, DeltaClient.Endpoints, [Web], nonce: "stale");
        Send(call, "type.googleapis.com/unknown", ["web"]);
        Send(call, DeltaClient.Listeners, ["web"]);

        Assert.Equal(DeltaClient.Listeners, Proto.Text((await call.ReceiveAsync())!, 4));
        await Until.True(() => cluster.Client.Output.Contains("type.googleapis.com/unknown"), () => cluster.Client.Output.Text);
        Assert.Single(cluster.Client.Output.Text.Split('\n'), static line => line.Contains("no good", StringComparison.Ordinal));
        Assert.DoesNotContain(Manager, cluster.Client.Output.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deleted_token_ends_the_stream()
    {
        (string accessor, string secret) = await cluster.CreateTokenAsync("cache");
        await cluster.RegisterAsync("cache", 1);
        using AdsCall call = cluster.Connect();
        Send(call, DeltaClient.Endpoints, ["cache|cache.default.dc1"], nodeToken: secret);
        Assert.Equal(1, Assert.Single(await ReceivePortsAsync(call)));

        (await cluster.Server.Api.Delete($"/v1/acl/token/{accessor}?token={Manager}")).Expect(200);
        Assert.Equal("16: unauthenticated: ACL not found", await ReceiveStatusAsync(call));
    }

    [Fact]
    public async Task Too_many_names_end_the_stream()
    {
        using AdsCall call = cluster.Connect(headerToken: Manager);
        Send(call, DeltaClient.Listeners, Enumerable.Range(0, 1001).Select(static n => $"service-{n}"));
        Assert.StartsWith("8: a stream may request at most 1000 resources", await ReceiveStatusAsync(call), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_outage_does_not_empty_an_assignment()
    {
        await cluster.RegisterAsync("queue", 5672);
        using AdsCall call = cluster.Connect(headerToken: Manager);
        Send(call, DeltaClient.Endpoints, [Web]);
        Assert.Equal(80, Assert.Single(await ReceivePortsAsync(call)));

        await cluster.Server.KillAsync();
        try
        {
            Send(call, DeltaClient.Endpoints, [Web, "queue|queue.default.dc1"]);
            Send(call, DeltaClient.Listeners, ["queue"]);
            Assert.Equal(DeltaClient.Listeners, Proto.Text((await call.ReceiveAsync())!, 4));
        }
        finally
        {
            await cluster.Server.RestartAsync();
            await cluster.Client.WaitForLeader();
        }

        Assert.Equal(5672, Assert.Single(await ReceivePortsAsync(call)));
    }

    private static void Send(
        AdsCall call, string type, IEnumerable<string> names, string nodeToken = "", string nonce = "", string? error = null)
    {
        byte[] metadata = Proto.Field(1, [.. Proto.Field(1, "x-consul-token"), .. Proto.Field(2, Proto.Field(3, nodeToken))]);
        call.Send([
            .. Proto.Field(2, [.. Proto.Field(1, "client"), .. Proto.Field(3, metadata)]),
            .. names.SelectMany(static name => Proto.Field(3, name)), .. Proto.Field(4, type), .. Proto.Field(5, nonce),
            .. error is null ? [] : Proto.Field(6, Proto.Field(2, error)),
        ]);
    }

    /// <summary>Returns the ports of the only assignment in the next response.</summary>
    private static async Task<int[]> ReceivePortsAsync(AdsCall call)
    {
        byte[] response = await call.ReceiveAsync() ?? throw new InvalidOperationException($"The stream ended with status {call.Status}");
        Assert.Equal(DeltaClient.Endpoints, Proto.Text(response, 4));
        return DeltaClient.GetPorts(new DeltaResource("", "", Assert.Single(Proto.Find(response, 2, 2))));
    }

    private static async Task<string?> ReceiveStatusAsync(AdsCall call)
    {
        while (call.Status is null) await call.ReceiveAsync();
        return call.Status;
    }

    public sealed class Cluster : IAsyncLifetime
    {
        private const string Acls = "-hcl=acl { enabled = true default_policy = \"deny\" token_ttl = \"1s\" }";

        private readonly int _grpcPort = Ports.Free();

        internal Agent Server { get; private set; } = null!;

        internal Agent Client { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Server = await Agent.StartAsync(new AgentOptions
            {
                Flags = [Acls, $$"""-hcl=acl { tokens { master = "{{Manager}}" } } connect { enabled = false }"""],
            });
            Client = ClosedCluster.Launch("client", Acls, $"-grpc-port={_grpcPort}", $"-retry-join={Server.LanAddress}");
            await Client.WaitForLeader();
            await Until.True(async () => (await Client.Api.Get($"/v1/acl/token/self?token={Manager}")).Status == 200, "the ACL system");
            await RegisterAsync("web", 80);
            await RegisterAsync("db", 5432);
        }

        public ValueTask DisposeAsync()
        {
            Client?.Dispose();
            Server?.Dispose();
            return default;
        }

        internal AdsCall Connect(string headerToken = "") =>
            new(new AdsTarget(_grpcPort) { Token = headerToken }, "StreamAggregatedResources");

        internal async Task RegisterAsync(string service, int port) => (await Server.Api.Put(
            $"/v1/catalog/register?token={Manager}",
            $$"""{"Node": "host", "Address": "127.0.0.1", "Service": {"Service": "{{service}}", "Port": {{port}} } }""")).Expect(200);

        /// <summary>Creates a token that may read one service.</summary>
        internal async Task<(string Accessor, string Secret)> CreateTokenAsync(string service)
        {
            string rules = $$"""service "{{service}}" { policy = "read" } node_prefix "" { policy = "read" }""";
            (await Server.Api.Put($"/v1/acl/policy?token={Manager}", JsonSerializer.Serialize(new { Name = service, Rules = rules })))
                .Expect(200);
            JsonElement token =
                (await Server.Api.Put($"/v1/acl/token?token={Manager}", $$"""{"Policies": [{"Name": "{{service}}"}]}""")).Expect(200).Json;
            return (token.GetProperty("AccessorID").GetString()!, token.GetProperty("SecretID").GetString()!);
        }
    }
}
