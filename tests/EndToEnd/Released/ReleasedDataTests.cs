using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>Data written by a released version loads completely.</summary>
[StartsFirst]
public sealed class ReleasedDataTests
{
    private static readonly string[] s_withAcls =
    [
        "35de41bc", ReleasedData.Level0, ReleasedData.Level1, ReleasedData.Level2, ReleasedData.Level3,
        "c8cdda15/level0", "c8cdda15/level1", "c8cdda15/level2", "c8cdda15/level3", ReleasedData.Level4,
        "76ed4ae1/level0", "76ed4ae1/level1", "76ed4ae1/level2", "76ed4ae1/level3", "76ed4ae1/level4", ReleasedData.Level5,
        "caab3c41/level0", "caab3c41/level1", "caab3c41/level2", "caab3c41/level3", "caab3c41/level4", "caab3c41",
        "a1effc89/level0", "a1effc89/level1", "a1effc89/level2", "a1effc89/level3", "a1effc89/level4", "a1effc89",
        "58c7cc4d/level0", "58c7cc4d/level1", "58c7cc4d/level2", "58c7cc4d/level3", "58c7cc4d/level4", "58c7cc4d",
    ];

    public static TheoryData<string> WithAcls => [.. s_withAcls];

    public static TheoryData<string> ArchivesWithAcls => [.. s_withAcls.Select(GetArchive).Distinct()];

    [Theory]
    [InlineData("f527340")]
    [MemberData(nameof(ArchivesWithAcls))]
    public Task Data_directory_gives_the_recorded_responses(string archive) =>
        ForEachLevelAsync(archive, static data => data.StartAsync("data"), AssertDataAsync);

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
    [MemberData(nameof(ArchivesWithAcls))]
    public Task Snapshot_restores_into_a_new_server(string archive) =>
        ForEachLevelAsync(archive, static data => data.RestoreAsync(), AssertSnapshotAsync);

    private static async Task AssertDataAsync(ReleasedData data, Agent agent)
    {
        await data.AwaitExpiryAsync(agent, "data");
        await data.AssertResponsesAsync(agent, data.Read("facts.json"));
    }

    private static async Task AssertSnapshotAsync(ReleasedData data, Agent agent)
    {
        await data.AwaitExpiryAsync(agent, "snapshot");
        JsonObject recorded = data.Read("snapshot-facts.json");
        // These include the server's own node, which has a new ID.
        foreach (string path in (string[])["/v1/catalog/nodes", "/v1/catalog/service/local", "/v1/catalog/services", "/v1/health/state/any"])
            Assert.True(recorded.Remove(path));
        await data.AssertResponsesAsync(agent, recorded);
    }

    private static string GetArchive(string release) => release.Split('/')[0];

    /// <summary>
    /// Starts a server for each state level of an archive, one after another. Their tests overlap, because most of them wait up to 45 s
    /// for a key to expire.
    /// </summary>
    private static async Task ForEachLevelAsync(string archive, Func<ReleasedData, Task<Agent>> start, Func<ReleasedData, Agent, Task> test)
    {
        List<Task> running = [];
        try
        {
            foreach (string release in s_withAcls.Where(each => GetArchive(each) == archive).DefaultIfEmpty(archive))
            {
                var data = new ReleasedData(release);
                running.Add(RunAsync(data, await start(data)));
            }
        }
        finally
        {
            await Task.WhenAll(running);
        }

        async Task RunAsync(ReleasedData data, Agent agent)
        {
            using (agent) await test(data, agent);
        }
    }
}
