namespace Consul.Fast.Cluster.Tests.ExternalChecks;

/// <summary>Who can read what a check from the catalog sends to its target.</summary>
public sealed class CheckCredentialTests
{
    private const string ReadAll = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""";

    private const string Registration = """
        {"Node": "vendor", "Address": "192.0.2.1", "Service": {"Service": "payments"},
         "Check": {"CheckID": "api", "Name": "api", "ServiceID": "payments", "Status": "passing", "Definition": {
           "HTTP": "https://user:s3cret@pay.example/health?key=s3cret", "Header": {"X-Key": ["s3cret"]}, "Body": "s3cret", "Interval": "1m"}}}
        """;

    private static readonly string[] s_lists = ["health/node/vendor?", "health/checks/payments?", "health/state/any?"];

    private static readonly string[] s_instances =
    [
        "health/service/payments?", "health/service/payments?cached", "health/service/payments?index=1", "health/service/payments?stale&passing",
        "query/payments/execute?", "internal/ui/node/vendor?", "internal/ui/nodes?",
    ];

    [Fact]
    public Task Only_a_writer_reads_them_and_only_in_lists_of_checks() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await AclCluster.StartAsync(cluster, 1);
        ClusterAgent client = await cluster.StartClientAsync(servers, AclCluster.Flag);
        await RegisterAsync(servers[0]);
        (string Rules, bool MayWrite)[] tokens =
        [
            (ReadAll, false), ("""node "vendor" { policy = "read" } service "payments" { policy = "read" }""", false),
            (ReadAll + """ service "payments" { policy = "write" }""", true),
        ];

        foreach ((string rules, bool mayWrite) in tokens)
        {
            string token = (await AclCluster.CreateTokenAsync(servers[0], rules)).Secret;
            foreach (ClusterAgent agent in new[] { servers[0], client })
            {
                foreach (string path in s_lists.Concat(s_instances))
                    AssertDefinition(mayWrite && s_lists.Contains(path), (await agent.Api.Get($"/v1/{path}&token={token}")).Expect(200).Text);
                using SseClient stream = await SseClient.OpenAsync(agent.Http, $"/v1/stream/health/service/payments?token={token}");
                AssertDefinition(isShown: false, (await stream.ExpectAsync("resync")).Data);
                const string Get = """[{"Check": {"Verb": "get", "Check": {"Node": "vendor", "CheckID": "api"}}}]""";
                AssertDefinition(mayWrite, (await agent.Api.Put($"/v1/txn?token={token}", Get)).Expect(200).Text);
            }
        }

        // A program that writes back what it has read must not destroy the credentials.
        string hidden = (await client.Api.Get("/v1/health/service/payments")).Json[0].GetProperty("Checks")[0].GetRawText();
        Assert.Contains("placeholder", (await client.Api.Put("/v1/txn", $$$"""[{"Check": {"Verb": "set", "Check": {{{hidden}}} }}]""")).Text, StringComparison.Ordinal);
        Assert.Contains(
            "placeholder", (await client.Api.Put("/v1/catalog/register", $$"""{"Node": "vendor", "SkipNodeUpdate": true, "Check": {{hidden}} }""")).Text,
            StringComparison.Ordinal);
        AssertDefinition(isShown: true, (await client.Api.Get("/v1/health/node/vendor")).Text);
    });

    [Fact]
    public Task Without_ACLs_nothing_is_hidden() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent[] servers = await cluster.StartServersAsync(1);
        ClusterAgent client = await cluster.StartClientAsync(servers);
        await RegisterAsync(servers[0]);

        foreach (string path in s_lists.Concat(s_instances)) AssertDefinition(isShown: true, (await client.Api.Get($"/v1/{path}")).Expect(200).Text);
    });

    private static async Task RegisterAsync(ClusterAgent server)
    {
        (await server.Api.Put("/v1/catalog/register", Registration)).Expect(200);
        (await server.Api.Send(HttpMethod.Post, "/v1/query", """{"Name": "payments", "Service": {"Service": "payments"}}"""u8.ToArray())).Expect(200);
    }

    private static void AssertDefinition(bool isShown, string response)
    {
        Assert.Contains("@pay.example/health?key=", response, StringComparison.Ordinal);
        Assert.Equal(isShown ? 4 : 0, response.Split("s3cret").Length - 1);
    }
}
