using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests;

/// <summary>A change stream gives a token no superseded value that is older than its permissions.</summary>
public sealed class SupersededValueTests
{
    private const string Rules = """key_prefix "app/" { policy = "read" }""";
    private const string ClientFlag = """-hcl=primary_datacenter = "dc1" acl { enabled = true default_policy = "deny" }""";

    /// <summary>The token has the policy <c>own</c>, and a role with the policy <c>shared</c>. It is older than the values.</summary>
    [Theory]
    [InlineData("PUT", "token/{token}", """{"Policies":[{"Name":"other"}]}""", true)]
    [InlineData("PUT", "policy/{own}", """{"Name":"own","Rules":"key_prefix \"a\" { policy = \"read\" }"}""", true)]
    [InlineData("PUT", "policy/{shared}", """{"Name":"shared","Rules":"key_prefix \"a\" { policy = \"read\" }"}""", true)]
    [InlineData("PUT", "role/{role}", """{"Name":"role","TemplatedPolicies":[{"TemplateName":"builtin/nomad-client"}]}""", true)]
    [InlineData("DELETE", "policy/{own}", null, true)]
    [InlineData("DELETE", "policy/{shared}", null, true)]
    [InlineData("DELETE", "role/{role}", null, true)]
    [InlineData("DELETE", "policy/{other}", null, false)]
    [InlineData("PUT", "token", "{}", false)]
    public Task Only_a_change_to_the_tokens_permissions_hides_earlier_values(string method, string path, string? body, bool hides) =>
        VirtualCluster.RunAsync(seed: 0, async cluster =>
        {
            ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
            ClusterAgent client = await cluster.StartClientAsync([server], ClientFlag);
            foreach (string name in new[] { "own", "shared", "other" })
                await CreateAsync("policy", name, JsonSerializer.Serialize(new { Name = name, Rules }));
            await CreateAsync("role", "role", """{"Name":"role","Policies":[{"Name":"shared"}]}""");
            string token = (await CreateAsync("token", "token", """{"Policies":[{"Name":"own"}],"Roles":[{"Name":"role"}]}"""))
                .GetProperty("SecretID").GetString()!;
            await OverwriteAsync(cluster, server, "app/password");
            Assert.Equal("old new", await ReadAsync(client, token));
            ulong current = (await server.Api.Get("/v1/kv/app/password")).Index;

            (await server.Api.Send(new HttpMethod(method), $"/v1/acl/{path}", Encoding.UTF8.GetBytes(body ?? ""))).Expect(200);
            Assert.Equal(hides ? "resync" : "old new", await ReadAsync(client, token));
            Assert.Equal(hides ? "resync" : "change", await ReadFirstEventAsync(client, token));

            // A reader that was up to date misses nothing.
            await OverwriteAsync(cluster, server, "app/later");
            Assert.Equal("old new", await ReadAsync(server, token, $"index={current}"));

            async Task<JsonElement> CreateAsync(string kind, string name, string json)
            {
                JsonElement created = (await server.Api.Put($"/v1/acl/{kind}", json)).Expect(200).Json;
                string id = created.GetProperty(kind == "token" ? "AccessorID" : "ID").GetString()!;
                path = path.Replace($"{{{name}}}", id, StringComparison.Ordinal);
                return created;
            }
        });

    [Fact]
    public Task A_policy_for_the_anonymous_token_reveals_no_earlier_values() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        ClusterAgent server = (await AclCluster.StartAsync(cluster, 1))[0];
        ClusterAgent client = await cluster.StartClientAsync([server], ClientFlag);
        (await server.Api.Put("/v1/acl/policy", JsonSerializer.Serialize(new { Name = "p", Rules }))).Expect(200);
        await OverwriteAsync(cluster, server, "app/password");
        (await server.Api.Put("/v1/acl/token/00000000-0000-0000-0000-000000000002", """{"Policies":[{"Name":"p"}]}""")).Expect(200);
        Assert.Equal("resync", await ReadAsync(client, token: ""));
    });

    /// <summary>The indexes of the two datacenters are unrelated, so either may be the higher one.</summary>
    [Theory]
    [InlineData(false, "primary")]
    [InlineData(false, "secondary")]
    [InlineData(true, "primary")]
    [InlineData(true, "secondary")]
    public Task Secondary_distinguishes_older_tokens_from_newer_ones(bool replicatesTokens, string longerLog) => VirtualCluster.RunAsync(0, async cluster =>
    {
        ClusterAgent primary = (await cluster.StartServersAsync(1, AclCluster.Flag, "-hcl=primary_datacenter = \"dc1\""))[0];
        ClusterAgent secondary = (await cluster.StartServersAsync(1, "-datacenter=dc2", $"-retry-join-wan={primary.Address}", $$"""
            -hcl=primary_datacenter = "dc1"
            acl {
              enabled = true
              default_policy = "deny"
              enable_token_replication = {{(replicatesTokens ? "true" : "false")}}
              tokens { default = "{{AclCluster.Management}}" replication = "{{AclCluster.Management}}" }
            }
            """))[0];
        ClusterAgent client = await cluster.StartClientAsync([secondary], "-datacenter=dc2", ClientFlag);
        for (int i = 0; i < 100; i++) await cluster.PutAsync(longerLog == "primary" ? primary : secondary, "other", $"{i}");

        string older = await CreateTokenAsync();
        await OverwriteAsync(cluster, secondary, "app/password");
        string newer = await CreateTokenAsync();
        foreach (ClusterAgent agent in new[] { secondary, client, primary })
        {
            Assert.Equal("old new", await ReadAsync(agent, older, "index=1&dc=dc2"));
            Assert.Equal("resync", await ReadAsync(agent, newer, "index=1&dc=dc2"));
        }

        // Returns once the secondary has resolved the token, and its cache of that result has expired.
        async Task<string> CreateTokenAsync()
        {
            (_, string secret) = await AclCluster.CreateTokenAsync(primary, Rules);
            await cluster.UntilAsync(
                async () => (await secondary.Api.Get($"/v1/kv/app/missing?token={secret}")).Status == 404, "dc2 to accept the token");
            await cluster.Delay(TimeSpan.FromMinutes(1));
            return secret;
        }
    });

    private static async Task OverwriteAsync(VirtualCluster cluster, ClusterAgent server, string key)
    {
        await cluster.PutAsync(server, key, "old");
        await cluster.PutAsync(server, key, "new");
    }

    private static async Task<string> ReadFirstEventAsync(ClusterAgent agent, string token)
    {
        await using Stream body = await agent.Http.GetStreamAsync($"/v1/stream/kv/app/?recurse&index=1&token={token}");
        await using IAsyncEnumerator<SseItem<string>> events = SseParser.Create(body).EnumerateAsync().GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        return events.Current.EventType;
    }

    private static async Task<string> ReadAsync(ClusterAgent agent, string token, string query = "index=1")
    {
        JsonElement read = (await agent.Api.Get($"/v1/kv/app/?recurse&changes&{query}&token={token}")).Expect(200).Json;
        return read.GetProperty("Resync").GetBoolean() ? "resync" : string.Join(
            ' ',
            from commit in read.GetProperty("Commits").EnumerateArray()
            select Encoding.UTF8.GetString(commit.GetProperty("Changes")[0].GetProperty("Entry").GetProperty("Value").GetBytesFromBase64()));
    }
}
