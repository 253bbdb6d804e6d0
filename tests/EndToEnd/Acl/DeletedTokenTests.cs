using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>A service does not stay passing in the catalog after the token that registered it is deleted, as Nomad does on logout.</summary>
public sealed class DeletedTokenTests : IDisposable
{
    private const string Root = "11111111-2222-4333-8444-555555555555";

    private readonly Cluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Agent_token_with_a_node_identity_updates_the_check_and_removes_the_service()
    {
        Agent server = await _cluster.ServerAsync("s1", Acls($$""" "master":"{{Root}}","agent":"{{Root}}" """));
        await Until.True(async () => (await server.Api.Get($"/v1/acl/token/self?token={Root}")).Status == 200, "ACLs are ready");
        (_, string node) = await CreateTokenAsync(server, """{"NodeIdentities":[{"NodeName":"c1","Datacenter":"dc1"}]}""");
        (string accessor, string own) = await CreateTokenAsync(server, """{"ServiceIdentities":[{"ServiceName":"web"}]}""");
        Agent client = await _cluster.ClientAsync("c1", Acls($$""" "agent":"{{node}}" """) + $$""","retry_join":["{{server.LanAddress}}"]""");
        await Until.True(async () => (await client.Api.Put($"/v1/kv/ready?token={Root}")).Status == 200, "the client has a server");
        (await client.Api.Put($"/v1/agent/service/register?token={own}", """{"Name":"web","Check":{"TTL":"1h","Status":"passing"}}""")).Expect(200);
        await Until.True(async () => await CountAsync("&passing") == 1, "the service is passing");
        (await server.Api.Send(HttpMethod.Delete, $"/v1/acl/token/{accessor}?token={Root}", [])).Expect(200);

        (await client.Api.Put($"/v1/agent/check/fail/service:web?token={Root}")).Expect(200);
        await Until.True(async () => await CountAsync("&passing") == 0, "the check is critical");
        Assert.Equal(1, await CountAsync(""));

        // Write permission on the node does not allow adding checks to a service.
        const string NewCheck = """{"Node":"c1","SkipNodeUpdate":true,"Check":{"CheckID":"new","Name":"new","ServiceID":"web"}}""";
        (await server.Api.Put($"/v1/catalog/register?token={node}", NewCheck)).Expect(403);

        (await client.Api.Put($"/v1/agent/service/deregister/web?token={Root}")).Expect(200);
        await Until.True(async () => await CountAsync("") == 0, "the service is removed");

        async Task<int> CountAsync(string query) => (await server.Api.Get($"/v1/health/service/web?token={Root}{query}")).Json.GetArrayLength();
    }

    private static string Acls(string tokens) =>
        $$""" "primary_datacenter":"dc1","acl":{"enabled":true,"default_policy":"deny","tokens":{ {{tokens}} } } """;

    private static async Task<(string Accessor, string Secret)> CreateTokenAsync(Agent server, string body)
    {
        JsonElement token = (await server.Api.Put($"/v1/acl/token?token={Root}", body)).Expect(200).Json;
        return (token.GetProperty("AccessorID").GetString()!, token.GetProperty("SecretID").GetString()!);
    }
}
