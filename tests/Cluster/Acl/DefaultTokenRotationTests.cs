namespace Consul.Fast.Cluster.Tests;

/// <summary>Registrations without a token follow the agent's current tokens. A registration with a token never does.</summary>
public sealed class DefaultTokenRotationTests
{
    private const string Rules = """node_prefix "" { policy = "write" } service_prefix "" { policy = "write" }""";
    private const string AsManagement = $"token={AclCluster.Management}";

    [Fact]
    public Task Registrations_without_a_token_survive_a_rotation_and_a_restart() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
        (string accessor, string old) = await AclCluster.CreateTokenAsync(server, Rules);
        ClusterAgent client = await cluster.StartClientAsync(
            [server], $$"""-hcl=acl { enabled = true enable_token_persistence = true tokens { default = "{{old}}" } }""");
        const string Web = """{"Name":"web","Port":80,"Check":{"TTL":"1h"},"Connect":{"SidecarService":{"Check":{"TTL":"1h"}}}}""";
        (await client.Api.Put("/v1/agent/service/register", Web)).Expect(200);
        (await client.Api.Put("/v1/agent/check/register", $$"""{"Name":"alias","AliasNode":"{{server}}"}""")).Expect(200);
        // A repeated request replaces the token of maintenance mode.
        (await client.Api.Put($"/v1/agent/service/maintenance/web?enable=true&token={old}")).Expect(200);
        (await client.Api.Put("/v1/agent/service/maintenance/web?enable=true")).Expect(200);
        (await client.Api.Put("/v1/agent/maintenance?enable=true")).Expect(200);
        Assert.DoesNotContain(
            ((string[])["services", "checks", "copies"]).SelectMany(
                name => Directory.GetFiles(Path.Combine(client.DataDirectory, name), "*", SearchOption.AllDirectories)),
            file => File.ReadAllText(file).Contains(old, StringComparison.Ordinal));
        // Earlier releases persisted the default token in the same way.
        (await client.Api.Put($"/v1/agent/service/register?token={old}", """{"Name":"explicit"}""")).Expect(200);

        await SetTokenAsync(client, "default", (await AclCluster.CreateTokenAsync(server, Rules)).Secret);
        (await server.Api.Delete($"/v1/acl/token/{accessor}")).Expect(200);
        (await client.Api.Put($"/v1/agent/leave?{AsManagement}")).Expect(200);
        await client.StopAsync();
        await cluster.UntilHealthAsync(server, client, status: null);
        await client.StartAsync();

        const string Expected = "_node_maintenance:critical _service_maintenance:web:critical alias:passing serfHealth:passing "
            + "service:web:critical service:web-sidecar-proxy:critical";
        await cluster.UntilAsync(
            async () => Expected == string.Join(
                ' ',
                from check in (await server.Api.Get($"/v1/health/node/{client}")).Json.EnumerateArray()
                select $"{check.GetProperty("CheckID")}:{check.GetProperty("Status")}"),
            Expected);
        await cluster.UntilLoggedAsync(client, "blocked by ACLs");
        Assert.False(await IsRegisteredAsync(server, "explicit"));
    });

    [Fact]
    public Task Registration_token_takes_effect_without_a_reload_and_only_for_files() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
        string user = (await AclCluster.CreateTokenAsync(server, Rules)).Secret;
        ClusterAgent client = await cluster.StartClientAsync([server], $$"""
            -hcl=service { name = "file" }
            acl { enabled = true tokens { agent = "{{AclCluster.Management}}" default = "{{user}}" config_file_service_registration = "unknown" } }
            """);
        (await client.Api.Put("/v1/agent/service/register", """{"Name":"api"}""")).Expect(200);
        await SetTokenAsync(client, "default", "");
        (await server.Api.Put("/v1/catalog/deregister", $$"""{"Node":"{{client}}","ServiceID":"api"}""")).Expect(200);
        await cluster.Delay(TimeSpan.FromSeconds(10));
        Assert.False(await IsRegisteredAsync(server, "file"));

        await SetTokenAsync(client, "config_file_service_registration", user);
        await cluster.UntilAsync(() => IsRegisteredAsync(server, "file"), "the service from the file", TimeSpan.FromSeconds(10));
        Assert.False(await IsRegisteredAsync(server, "api"));
    });

    private static async Task SetTokenAsync(ClusterAgent agent, string kind, string secret) =>
        (await agent.Api.Put($"/v1/agent/token/{kind}?{AsManagement}", $$"""{"Token":"{{secret}}"}""")).Expect(200);

    private static async Task<bool> IsRegisteredAsync(ClusterAgent server, string service) =>
        (await server.Api.Get($"/v1/catalog/service/{service}")).Expect(200).Json.GetArrayLength() > 0;
}
