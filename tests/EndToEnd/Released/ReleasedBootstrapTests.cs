using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>A released version's record of the tokens and entries that it created from its settings still takes effect.</summary>
public sealed class ReleasedBootstrapTests
{
    private const string Address = "127.0.39.15";

    private static readonly string[] s_deleted =
    [
        "proxy-defaults/global", "mesh/mesh", "service-defaults/deleted", "service-resolver/deleted", "service-intentions/deleted",
        "terminating-gateway/deleted",
    ];

    /// <summary>An entry's digest covers its encoding, so a version that encodes it differently would create it again.</summary>
    [Theory]
    [InlineData("58c7cc4d")]
    public async Task Deleted_token_and_entries_stay_deleted_and_a_valid_intention_replaces_its_deny(string archive)
    {
        using IDisposable claim = await StoredAddresses.ClaimAsync("once");
        var data = new ReleasedData($"{archive}/once");
        string deletedToken = data.Token;
        data.Token = (string)data.Read("config.json")["external_checks"]!["token"]!;
        using Agent agent = await data.StartAsync("data", Address);
        await data.AssertResponsesAsync(agent, data.Read("facts.json"));
        await AssertDeletedAsync();

        using var target = new TcpListener(IPAddress.Parse("127.0.39.9"), 9009);
        target.Start();
        await Until.True(
            async () => (await data.GetAsync(agent, "/v1/health/node/external")).Json[0].GetProperty("Status").ValueEquals("passing"),
            "the stored lock expires, and the external check runs",
            3 * Until.Deadline);

        (await agent.Api.Put($"/v1/snapshot?token={data.Token}", await File.ReadAllBytesAsync(data.GetPath("snapshot.snap")))).Expect(200);
        (await data.PutAsync(agent, "/v1/config", """{"Kind":"service-defaults","Name":"skipped","Protocol":"http"}""")).Expect(200);
        await agent.KillAsync();
        await agent.RestartAsync();
        const string Replaced = """{"/v1/config/service-intentions/skipped":{"Sources":[{"Permissions":[{"Action":"allow"}]}]}}""";
        await data.AssertResponsesAsync(agent, JsonNode.Parse(Replaced)!.AsObject());
        await AssertDeletedAsync();

        async Task AssertDeletedAsync()
        {
            (await agent.Api.Get($"/v1/acl/token/self?token={deletedToken}")).Expect(403);
            foreach (string entry in s_deleted) (await data.GetAsync(agent, $"/v1/config/{entry}")).Expect(404);
        }
    }
}
