using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests.Released;

/// <summary>The peerings of a released version load completely, and reconnect with their stored secrets.</summary>
public sealed class ReleasedPeeringTests
{
    private const string EastAddress = "127.0.39.4", WestAddress = "127.0.39.5";

    [Theory]
    [InlineData("318918bd/peering/east")]
    [InlineData("318918bd/peering/west")]
    [InlineData("c8cdda15/peering/east")]
    [InlineData("c8cdda15/peering/west")]
    [InlineData("76ed4ae1/peering/east")]
    [InlineData("76ed4ae1/peering/west")]
    [InlineData("caab3c41/peering/east")]
    [InlineData("caab3c41/peering/west")]
    [InlineData("a1effc89/peering/east")]
    [InlineData("a1effc89/peering/west")]
    [InlineData("58c7cc4d/peering/east")]
    [InlineData("58c7cc4d/peering/west")]
    public async Task Data_directory_gives_the_recorded_responses_while_the_peer_is_down(string release)
    {
        using IDisposable claim = await StoredAddresses.ClaimAsync("peering");
        var data = new ReleasedData(release);
        using Agent agent = await data.StartAsync("data");
        await data.AssertResponsesAsync(agent, data.Read("facts.json"));
    }

    [Theory]
    [InlineData("c8cdda15", "data")]
    [InlineData("c8cdda15", "snapshot")]
    [InlineData("c8cdda15", "paused")]
    [InlineData("76ed4ae1", "data")]
    [InlineData("76ed4ae1", "snapshot")]
    [InlineData("76ed4ae1", "paused")]
    [InlineData("caab3c41", "data")]
    [InlineData("caab3c41", "snapshot")]
    [InlineData("caab3c41", "paused")]
    [InlineData("a1effc89", "data")]
    [InlineData("a1effc89", "snapshot")]
    [InlineData("a1effc89", "paused")]
    [InlineData("58c7cc4d", "data")]
    [InlineData("58c7cc4d", "snapshot")]
    [InlineData("58c7cc4d", "paused")]
    public async Task Stored_peerings_carry_new_instances(string archive, string source)
    {
        using IDisposable claim = await StoredAddresses.ClaimAsync("peering");
        ReleasedData data = new($"{archive}/peering/east"), westData = new($"{archive}/peering/west");
        using Agent east = await StartAsync(data, "east", source, EastAddress);
        using Agent west = await StartAsync(westData, "west", source, WestAddress);
        if (source != "data")
        {
            await ResumeAsync(data, east);
            await ResumeAsync(westData, west);
        }

        foreach (string peering in source == "data" ? ["snapshot", "log"] : (string[])["snapshot"])
        {
            await AssertExportAsync(data, east, west, peering);
            await AssertExportAsync(data, west, east, peering);
        }

        if (source != "data") return;
        string request = $$"""{"PeerName":"unused","PeeringToken":"{{data.Read("../secrets.json")["unused"]}}"}""";
        (await west.Api.Post($"/v1/peering/establish?token={data.Token}", request)).Expect(200);
        await Until.True(async () => (await data.GetAsync(east, "/v1/peering/unused")).Json.GetProperty("State").ValueEquals("ACTIVE"));
    }

    private static Task<Agent> StartAsync(ReleasedData data, string name, string source, string address)
    {
        if (source == "paused") Directory.Move(data.GetPath($"../{name}-paused/data"), data.GetPath(source));
        string listener = $"-hcl=addresses {{ grpc_tls = \"{address}\" }}";
        return source == "snapshot" ? data.RestoreAsync(address, listener) : data.StartAsync(source, address, listener);
    }

    private static async Task ResumeAsync(ReleasedData data, Agent agent)
    {
        JsonElement health = (await data.GetAsync(agent, "/v1/operator/peering-health")).Expect(200).Json.EnumerateArray()
            .Single(static peering => peering.GetProperty("Name").ValueEquals("snapshot"));
        Assert.True(health.GetProperty("Paused").GetBoolean());
        (await data.PutAsync(agent, "/v1/operator/peering-resume/snapshot")).Expect(200);
    }

    private static async Task AssertExportAsync(ReleasedData data, Agent exporter, Agent importer, string peering)
    {
        string instance = $$$"""{"Node":"added-node","Address":"192.0.2.9","Service":{"Service":"web-{{{peering}}}","Port":80}}""";
        (await data.PutAsync(exporter, "/v1/catalog/register", instance)).Expect(200);
        await Until.True(
            async () => (await data.GetAsync(importer, $"/v1/health/service/web-{peering}?peer={peering}")).Text
                .Contains("added-node", StringComparison.Ordinal),
            () => $"an import through {peering}\n{importer.Output.Text}",
            2 * Until.Deadline);
    }
}
