namespace Consul.Fast.Cluster.Tests;

/// <summary>A service whose token has lost its policy does not stay passing in the catalog, and gains no check there.</summary>
public sealed class NarrowedTokenTests
{
    private const string Web = """{"Name":"web","Port":80,"Check":{"TTL":"1h","Status":"passing"}}""";

    [Theory]
    [InlineData("")]
    [InlineData("""service_prefix "" { policy = "read" }""")]
    [InlineData("""service "web" { policy = "write" }""")]
    public Task Agent_token_updates_checks_but_adds_none(string serviceRule) => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
        (_, string agent) = await AclCluster.CreateTokenAsync(server, $$"""node_prefix "" { policy = "write" } {{serviceRule}}""");
        (string accessor, string own) = await AclCluster.CreateTokenAsync(
            server, """service "web" { policy = "write" } node_prefix "" { policy = "write" }""");
        ClusterAgent client = await cluster.StartClientAsync(
            [server], $$"""-hcl=acl { enabled = true default_policy = "deny" token_ttl = "1h" policy_ttl = "1h" tokens { agent = "{{agent}}" } }""");
        await PutAsync("service/register", Web);
        await UntilChecksAsync("service:web:passing");

        // The client has cached the token, so only the servers deny it.
        (await server.Api.Put($"/v1/acl/token/{accessor}", "{}")).Expect(200);
        await PutAsync("check/register", """{"Name":"of-service","ServiceID":"web","TTL":"1h"}""");
        await PutAsync("check/register", """{"Name":"of-node","TTL":"1h"}""");
        await PutAsync("check/fail/service:web");
        await UntilChecksAsync("service:web:critical");
        await PutAsync("check/pass/service:web");
        await UntilChecksAsync("service:web:passing");

        await PutAsync("service/register", Web.Replace("80", "81", StringComparison.Ordinal));
        await PutAsync("check/fail/service:web");
        await UntilChecksAsync("service:web:critical");

        await cluster.Delay(TimeSpan.FromMinutes(3));
        Assert.Equal("service:web:critical", await ReadChecksAsync());
        Assert.Equal(80, (await server.Api.Get("/v1/catalog/service/web")).Json[0].GetProperty("ServicePort").GetInt32());

        async Task PutAsync(string path, string body = "") => (await client.Api.Put($"/v1/agent/{path}?token={own}", body)).Expect(200);

        Task UntilChecksAsync(string expected) =>
            cluster.UntilAsync(async () => await ReadChecksAsync() == expected, expected, TimeSpan.FromSeconds(10));

        async Task<string> ReadChecksAsync() => string.Join(
            ' ',
            from check in (await server.Api.Get($"/v1/health/node/{client}")).Json.EnumerateArray()
            where check.GetProperty("CheckID").GetString() != "serfHealth"
            select $"{check.GetProperty("CheckID")}:{check.GetProperty("Status")}");
    });
}
