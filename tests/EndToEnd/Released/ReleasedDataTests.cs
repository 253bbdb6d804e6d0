using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>Data written by a released version loads completely.</summary>
public sealed class ReleasedDataTests
{
    public static TheoryData<string> WithAcls =>
    [
        "35de41bc", ReleasedData.Level0, ReleasedData.Level1, ReleasedData.Level2, ReleasedData.Level3,
        "c8cdda15/level0", "c8cdda15/level1", "c8cdda15/level2", "c8cdda15/level3", ReleasedData.Level4,
    ];

    [Theory]
    [InlineData("f527340")]
    [MemberData(nameof(WithAcls))]
    public async Task Data_directory_gives_the_recorded_responses(string release)
    {
        var data = new ReleasedData(release);
        using Agent agent = await data.StartAsync("data");
        await data.AwaitExpiryAsync(agent, "data");
        await data.AssertResponsesAsync(agent, data.Read("facts.json"));
    }

    [Theory]
    [MemberData(nameof(WithAcls))]
    public async Task Stored_secrets_still_work(string release)
    {
        var data = new ReleasedData(release);
        JsonObject secrets = data.Read("secrets.json");
        using Agent agent = await data.StartAsync("data");
        (await agent.Api.Get("/v1/kv/app/1")).Expect(200);
        (await agent.Api.Get("/v1/kv/big")).Expect(403);
        (await agent.Api.Get($"/v1/agent/self?token={secrets["agent_master"]}")).Expect(200);
        (await agent.Api.Send(
            HttpMethod.Post, "/v1/acl/login", new StringContent($$"""{"AuthMethod":"jwt-snapshot","BearerToken":"{{secrets["jwt"]}}"}"""))).Expect(200);
        AgentResponse query = (await agent.Api.Get($"/v1/query/web-snapshot/execute?token={data.Token}")).Expect(200);
        Assert.Equal(7, query.Json.GetProperty("Nodes").GetArrayLength());

        AgentResponse leaf = (await agent.Api.Get($"/v1/agent/connect/ca/leaf/web?token={data.Token}")).Expect(200);
        using var certificate = X509Certificate2.CreateFromPem(leaf.Json.GetProperty("CertPEM").GetString());
        using var root = X509Certificate2.CreateFromPem((string)data.Read("facts.json")["/v1/connect/ca/roots"]!["Roots"]![0]!["RootCert"]!);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationFlags = X509VerificationFlags.IgnoreNotTimeValid;
        chain.ChainPolicy.CustomTrustStore.Add(root);
        Assert.True(chain.Build(certificate));
    }

    [Theory]
    [MemberData(nameof(WithAcls))]
    public async Task Snapshot_restores_into_a_new_server(string release)
    {
        var data = new ReleasedData(release);
        using Agent agent = await data.RestoreAsync();
        await data.AwaitExpiryAsync(agent, "snapshot");
        JsonObject recorded = data.Read("snapshot-facts.json");
        // These include the server's own node, which has a new ID.
        foreach (string path in (string[])["/v1/catalog/nodes", "/v1/catalog/service/local", "/v1/catalog/services", "/v1/health/state/any"])
            Assert.True(recorded.Remove(path));
        await data.AssertResponsesAsync(agent, recorded);
    }
}
