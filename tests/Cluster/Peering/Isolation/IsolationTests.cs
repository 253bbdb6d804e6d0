using System.Globalization;
using System.IO.Compression;
using System.Text;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// A cluster has two peers, and all three change their catalogs at random. An imported row must never appear as a local one or as another
/// peer's, and nothing that is not exported may leave the cluster. <c>CONSUL_FAST_TEST_SEED</c> selects other changes.
/// </summary>
public sealed class IsolationTests
{
    private const int Rounds = 2, ChangesPerRound = 60;

    [Fact]
    public Task Imports_stay_apart_and_only_exports_leave_the_cluster()
    {
        int seed = int.Parse(Environment.GetEnvironmentVariable("CONSUL_FAST_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        return VirtualCluster.RunAsync(seed, cluster => RunAsync(cluster, new Random(seed)));
    }

    private static async Task RunAsync(VirtualCluster cluster, Random random)
    {
        await using var acceptor = new ScriptedAcceptor(cluster);
        PeeredServer west = await PeeredServer.StartAsync(cluster, "west", "-ui"), north = await PeeredServer.StartAsync(cluster, "north");
        ClusterAgent client = await cluster.StartClientAsync([west.Agent], PeeredServer.CreateFlags("west"));
        AssertClassified([.. west.Agent.RoutePatterns.Union(client.RoutePatterns)]);
        ScriptedStream east = await PeerAsync(west, north, acceptor);

        var local = new LocalCatalog(west, random);
        var remote = new RemoteCatalogs(east, north, west.Agent.Name, random);
        var walk = new LookupWalk(west, client);
        await west.WriteAsync("PUT", "/v1/kv/key", local.CreateMark());
        foreach (string name in (string[])["web", RemoteCatalogs.Service])
            await west.WriteAsync("POST", "/v1/query", new { Name = name, Service = new { Service = name } });
        await using var watchers = new Watchers(west, client);
        await watchers.StartAsync(local.CreateMark);

        Dictionary<string, string>? imports = null;
        for (int round = 0; round < Rounds; round++)
        {
            await local.ChangeAsync(ChangesPerRound);
            await WriteToImportsAsync(client);
            await cluster.Delay(TimeSpan.FromSeconds(10));
            if (imports is not null) AssertUnchanged(imports, await ReadImportsAsync(walk), "a local write");

            Dictionary<string, string> before = await walk.ReadLocalAsync();
            watchers.Events.Clear();
            await remote.ChangeAsync();
            await cluster.SettleAsync();
            AssertUnchanged(before, await walk.ReadLocalAsync(), "an import");
            imports = await ReadImportsAsync(walk);
            await watchers.AssertOpenAsync();
            AssertPushed(watchers);

            string sent = string.Concat(east.Received.Select(static message => Encoding.Latin1.GetString(message.Bytes)));
            AssertOnlyExports(local, "east", sent);
            Assert.False(RemoteCatalogs.HasMark(sent), "an imported row was sent to east");
            Assert.DoesNotMatch($"PRIVATE KEY|{PeeredServer.ManagementToken}", sent);
            string stored = await ReadStateAsync(north);
            AssertOnlyExports(local, "north", stored);
            Assert.DoesNotMatch(RemoteCatalogs.EastMarks(), stored);
        }

        // Both walks assert that the restored rows still belong to their peers.
        (await west.Api.Put("/v1/snapshot", (await west.Api.Get("/v1/snapshot")).Expect(200).Body)).Expect(200);
        await cluster.SettleAsync();
        await walk.ReadLocalAsync();
        await ReadImportsAsync(walk);
    }

    /// <summary>The cluster dials the scripted peer <c>east</c>, and accepts the real peer <c>north</c>.</summary>
    private static async Task<ScriptedStream> PeerAsync(PeeredServer west, PeeredServer north, ScriptedAcceptor acceptor)
    {
        ScriptedToken token = await west.GenerateTokenAsync("north");
        (await west.EstablishAsync(acceptor.CreateToken(await acceptor.AddServerAsync()))).Expect(200);
        ScriptedStream east = await acceptor.AcceptAsync();
        east.Subscribe();
        east.PushBundle(acceptor.Ca.TrustDomain, acceptor.Ca.Pem);
        (await north.EstablishAsync(token)).Expect(200);
        await north.ExportAsync("*");
        return east;
    }

    private static void AssertClassified(string[] patterns)
    {
        string[] missing = [.. patterns.Except(RouteClasses.Patterns)], removed = [.. RouteClasses.Patterns.Except(patterns)];
        Assert.True(
            missing.Length + removed.Length == 0,
            $"{nameof(RouteClasses)} must list every route. Add: {string.Join(' ', missing)}. Remove: {string.Join(' ', removed)}.");
    }

    private static async Task WriteToImportsAsync(ClusterAgent agent)
    {
        foreach ((string path, string body, bool mustFail) in RouteClasses.Writes)
        {
            AgentResponse response = await agent.Api.Put(path, body);
            Assert.True(mustFail == response.Status >= 400, $"{path} {body} returned {response.Status} {response.Text}");
            Assert.DoesNotContain("\"Found\":true", response.Text);
        }
    }

    private static void AssertUnchanged(Dictionary<string, string> before, Dictionary<string, string> after, string cause)
    {
        string[] changed = [.. before.Keys.Where(lookup => before[lookup] != after[lookup])];
        if (changed is [string first, ..]) Assert.Fail($"{cause} changed {string.Join(", ", changed)}:\n{before[first]}\n{after[first]}");
    }

    /// <summary>Returns the results of the lookups that name a peer, and asserts that they have only that peer's rows.</summary>
    private static async Task<Dictionary<string, string>> ReadImportsAsync(LookupWalk walk)
    {
        Dictionary<string, string> east = await walk.ReadCatalogAsync("east"), north = await walk.ReadCatalogAsync("north");
        foreach ((string lookup, string result) in east) AssertFromEast(lookup, result);
        foreach ((string lookup, string result) in north)
            Assert.False(LocalCatalog.Marks().IsMatch(result) || RemoteCatalogs.EastMarks().IsMatch(result), $"{lookup} returned {result}");
        foreach ((string lookup, string result) in east.Concat(north).Where(static each => each.Key.Contains("/health/service/faronly")))
            Assert.True(RemoteCatalogs.HasMark(result), $"{lookup} returned no import: {result}");
        return east.Concat(north).ToDictionary();
    }

    private static void AssertFromEast(string source, string text) =>
        Assert.False(
            LocalCatalog.Marks().IsMatch(text) || RemoteCatalogs.NorthMarks().IsMatch(text), $"{source} has a foreign row: {text}");

    /// <summary>Checks the events since the imports began to change, and all xDS resources.</summary>
    private static void AssertPushed(Watchers watchers)
    {
        Assert.NotEmpty(watchers.Events);
        foreach ((string stream, string data) in watchers.Events)
        {
            Assert.True(stream.EndsWith("peer=east", StringComparison.Ordinal), $"an import caused an event on {stream}: {data}");
            AssertFromEast(stream, data);
        }

        foreach ((string client, string name, string content) in watchers.Resources)
        {
            if (name.EndsWith(RecordedClusters.EastTrustDomain, StringComparison.Ordinal)) AssertFromEast($"{name} of {client}", content);
            else Assert.False(RemoteCatalogs.HasMark(content), $"{name} of {client} has an imported row");
        }

        Assert.Contains(watchers.Resources, static resource => resource.Client == "sidecar" && RemoteCatalogs.HasMark(resource.Content));
        Assert.Empty(Watchers.XdsClients.Except(
            watchers.Resources.Where(static r => LocalCatalog.Marks().IsMatch(r.Content)).Select(static r => r.Client)));
    }

    private static void AssertOnlyExports(LocalCatalog local, string peer, string content)
    {
        HashSet<string> marks = [.. LocalCatalog.Marks().Matches(content).Select(static match => match.Value)];
        Assert.All(marks, mark => Assert.True(local.WasExported(peer, mark), $"{peer} has {mark}, which was never exported to it"));
        Assert.Empty(local.GetExported(peer).Except(marks));
    }

    /// <summary>Returns a cluster's whole replicated state as text.</summary>
    private static async Task<string> ReadStateAsync(PeeredServer server)
    {
        using var snapshot = new MemoryStream((await server.Api.Get("/v1/snapshot")).Expect(200).Body);
        using var reader = new StreamReader(new GZipStream(snapshot, CompressionMode.Decompress), Encoding.Latin1);
        return await reader.ReadToEndAsync();
    }
}
