using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Uses the invalid requests and the snapshots of the <see cref="RecordedClusters"/>.</summary>
public sealed partial class RecordedPeeringTests
{
    [Fact]
    public Task Invalid_requests_get_Consuls_status() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer server = await PeeredServer.StartAsync(cluster, "west");
        List<string> differences = [];
        foreach (string line in await File.ReadAllLinesAsync(RecordedClusters.GetPath("http-errors.jsonl")))
        {
            JsonNode request = JsonNode.Parse(line)!["request"]!, expected = JsonNode.Parse(line)!["response"]!;
            (string method, string path, string body) = ($"{request["method"]}", $"{request["path"]}", $"{request["body"]}");
            AgentResponse response = await server.Api.Send(new HttpMethod(method), path, Encoding.UTF8.GetBytes(body));
            bool isExpected = response.Status == (int)expected["status"]!
                && response.Text.Contains(MatchedText().Match($"{expected["body"]}").Value, StringComparison.Ordinal);
            if (!isExpected && !DivergentRequest().IsMatch(path + body))
                differences.Add($"{method} {path} {body[..Math.Min(body.Length, 120)]}: {response.Status} {response.Text}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
    });

    [Fact]
    public Task Restored_Consul_clusters_reconnect_without_a_new_token() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer west = await PeeredServer.StartAsync(cluster, "west");
        await RestoreAsync(west);
        JsonAssert.Includes(new[] { new { Service = new { Port = 8000 } } }, await west.ReadAsync("/v1/health/service/web?peer=east"));
        Assert.Empty((await west.ReadAsync("/v1/health/service/remote")).AsArray());

        // West's peering has three manual addresses, of which only this one responds.
        ClusterAgent host = cluster.Add("east", IPAddress.Parse("127.0.171.2"), "-hcl=ports { grpc_tls = 9503 }");
        PeeredServer east = (await PeeredServer.StartAsync(cluster, "east", [host]))[0];
        await RestoreAsync(east);
        await west.WriteAsync("PUT", "/v1/operator/peering-resume/east");
        await cluster.UntilAsync(
            async () => (await west.Api.Get("/v1/operator/peering-health")).Text.Contains("the acceptor has paused", StringComparison.Ordinal), "the rejection");
        await east.WriteAsync("PUT", "/v1/operator/peering-resume/west");
        await cluster.UntilAsync(
            async () => await west.ReadStateAsync() == "ACTIVE" && await east.ReadStateAsync() == "ACTIVE", "the stream");
        Assert.Equal(RecordedClusters.PeeringId, (string?)(await east.ReadPeeringAsync())["ID"]);

        foreach ((PeeredServer exporter, PeeredServer importer) in new[] { (east, west), (west, east) })
        {
            await exporter.WriteAsync(
                "PUT", "/v1/catalog/register", new { Node = "n", Address = "10.3.0.1", Service = new { Service = "new" } });
            await exporter.ExportAsync("new");
            await cluster.SettleAsync();
            Assert.Equal(["new"], await importer.ReadImportedAsync("new"));
            Assert.Empty(await importer.ReadImportedAsync("web"));
        }

        async Task RestoreAsync(PeeredServer server)
        {
            byte[] snapshot = await File.ReadAllBytesAsync(RecordedClusters.GetPath($"snapshot-{server.Side}.snap"));
            (await server.Api.Put("/v1/snapshot", snapshot)).Expect(200);
            await cluster.SettleAsync();
        }
    });

    /// <summary>Matches the parts of Consul's errors that clients depend on.</summary>
    [GeneratedRegex("(PeerName|PeeringToken) is required|is not a valid peer name|Peering not found|Must specify a name|peering token[^:]*"
        + "|peer exported service.*")]
    private static partial Regex MatchedText();

    /// <summary>Matches Enterprise fields, and consumers that Consul accepts although they are invalid.</summary>
    [GeneratedRegex(@"Partition|partition=|SamenessGroup|\[\{\}\]|Not A Name")]
    private static partial Regex DivergentRequest();
}
