using System.Globalization;
using System.IO.Compression;
using System.Text;
using System.Text.RegularExpressions;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>
/// A cluster has two peers, and all three change their catalogs at random. An imported row must never appear as a local one or as another
/// peer's, and nothing that is not exported may leave the cluster. <c>CONSUL_FAST_TEST_SEED</c> selects other changes.
/// </summary>
public sealed class IsolationTests
{
    private const int Rounds = 2, ChangesPerRound = 60;

    private readonly Violations _violations = new();

    [Fact]
    public Task Imports_stay_apart_and_only_exports_leave_the_cluster()
    {
        int seed = int.Parse(Environment.GetEnvironmentVariable("CONSUL_FAST_TEST_SEED") ?? "1", CultureInfo.InvariantCulture);
        return VirtualCluster.RunAsync(seed, cluster => RunAsync(cluster, new Random(seed)));
    }

    private async Task RunAsync(VirtualCluster cluster, Random random)
    {
        await using var acceptor = new ScriptedAcceptor(cluster);
        PeeredServer west = await PeeredServer.StartAsync(cluster, "west", "-ui"), north = await PeeredServer.StartAsync(cluster, "north");
        ClusterAgent client = await cluster.StartClientAsync([west.Agent], PeeredServer.CreateFlags("west"));
        CheckClassified([.. west.Agent.RoutePatterns.Union(client.RoutePatterns)]);
        ScriptedStream east = await PeerAsync(west, north, acceptor);

        var local = new LocalCatalog(west, random);
        var remote = new RemoteCatalogs(east, north, west.Agent.Name, random);
        var walk = new LookupWalk(west, client, _violations);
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
            if (imports is not null) CheckUnchanged(imports, await ReadImportsAsync(walk), "a local write");

            Dictionary<string, string> before = await walk.ReadLocalAsync();
            watchers.Events.Clear();
            await remote.ChangeAsync();
            await cluster.SettleAsync();
            CheckUnchanged(before, await walk.ReadLocalAsync(), "an import");
            imports = await ReadImportsAsync(walk);
            await watchers.AssertOpenAsync();
            CheckPushed(watchers);

            string sent = string.Concat(east.Received.Select(static message => Encoding.Latin1.GetString(message.Bytes)));
            CheckOnlyExports(local, "east", sent);
            _violations.AddIf(RemoteCatalogs.HasMark(sent), "an imported row was sent to east");
            _violations.AddIf(sent.Contains("PRIVATE KEY") || sent.Contains(PeeredServer.ManagementToken), "a secret was sent to east");
            string stored = await ReadStateAsync(north);
            CheckOnlyExports(local, "north", stored);
            _violations.AddIf(RemoteCatalogs.EastMarks().IsMatch(stored), "north has a row of east");
        }

        // Both walks check that the restored rows still belong to their peers.
        (await west.Api.Put("/v1/snapshot", (await west.Api.Get("/v1/snapshot")).Expect(200).Body)).Expect(200);
        await cluster.SettleAsync();
        await walk.ReadLocalAsync();
        await ReadImportsAsync(walk);
        _violations.AssertNone();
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

    private void CheckClassified(string[] patterns)
    {
        CheckEmpty(patterns.Except(RouteClasses.Patterns), $"add these routes to {nameof(RouteClasses)}");
        CheckEmpty(RouteClasses.Patterns.Except(patterns), $"remove these routes from {nameof(RouteClasses)}");
    }

    private async Task WriteToImportsAsync(ClusterAgent agent)
    {
        foreach ((string path, string body, bool mustFail) in RouteClasses.Writes)
        {
            AgentResponse response = await agent.Api.Put(path, body);
            bool isWrong = (response.Status >= 400) != mustFail || response.Text.Contains("\"Found\":true");
            _violations.AddIf(isWrong, $"{path} {body} returned {response.Status}", response.Text);
        }
    }

    private void CheckUnchanged(Dictionary<string, string> before, Dictionary<string, string> after, string cause)
    {
        foreach ((string lookup, string result) in before)
            _violations.AddIf(result != after[lookup], $"{cause} changed {lookup}", $"{result} -> {after[lookup]}");
    }

    /// <summary>Returns the results of the lookups that name a peer, and checks that they have only that peer's rows.</summary>
    private async Task<Dictionary<string, string>> ReadImportsAsync(LookupWalk walk)
    {
        Dictionary<string, string> east = await walk.ReadCatalogAsync("east"), north = await walk.ReadCatalogAsync("north");
        foreach ((string lookup, string result) in east) CheckOnePeer(lookup, result, RemoteCatalogs.NorthMarks());
        foreach ((string lookup, string result) in north) CheckOnePeer(lookup, result, RemoteCatalogs.EastMarks());
        foreach ((string lookup, string result) in east.Concat(north).Where(static each => each.Key.Contains("/health/service/faronly")))
            _violations.AddIf(!RemoteCatalogs.HasMark(result), $"{lookup} returned no import", result);
        return east.Concat(north).ToDictionary();
    }

    private void CheckOnePeer(string source, string text, Regex otherPeer) =>
        _violations.AddIf(LocalCatalog.Marks().IsMatch(text) || otherPeer.IsMatch(text), $"{source} has a row of another cluster", text);

    /// <summary>Checks the events since the imports began to change, and all xDS resources.</summary>
    private void CheckPushed(Watchers watchers)
    {
        _violations.AddIf(watchers.Events.IsEmpty, "the streams of east's service had no event");
        foreach ((string stream, string data) in watchers.Events)
        {
            _violations.AddIf(!stream.EndsWith("peer=east", StringComparison.Ordinal), $"an import caused an event on {stream}", data);
            CheckOnePeer(stream, data, RemoteCatalogs.NorthMarks());
        }

        HashSet<string> withLocalRows = [], withImports = [];
        foreach ((string client, string name, string content) in watchers.Resources)
        {
            bool isEasts = name.EndsWith(RecordedClusters.EastTrustDomain, StringComparison.Ordinal);
            if (isEasts) CheckOnePeer($"{name} of {client}", content, RemoteCatalogs.NorthMarks());
            else _violations.AddIf(RemoteCatalogs.HasMark(content), $"{name} of {client} has an imported row");
            if (RemoteCatalogs.HasMark(content)) withImports.Add(client);
            if (LocalCatalog.Marks().IsMatch(content)) withLocalRows.Add(client);
        }

        string names = string.Join(' ', watchers.Resources.Where(static each => each.Client == "sidecar").Select(static each => each.Name));
        _violations.AddIf(!withImports.Contains("sidecar"), "the sidecar's peered upstream has no endpoints", names);
        CheckEmpty(Watchers.XdsClients.Except(withLocalRows), "these xDS clients have no local endpoints");
    }

    private void CheckOnlyExports(LocalCatalog local, string peer, string content)
    {
        HashSet<string> marks = [.. LocalCatalog.Marks().Matches(content).Select(static match => match.Value)];
        CheckEmpty(marks.Where(mark => !local.WasExported(peer, mark)), $"{peer} has values that were never exported to it");
        CheckEmpty(local.GetExported(peer).Except(marks), $"{peer} lacks exported values");
    }

    private void CheckEmpty(IEnumerable<string> items, string subject)
    {
        string list = string.Join(' ', items);
        _violations.AddIf(list.Length > 0, subject, list);
    }

    /// <summary>Returns a cluster's whole replicated state as text.</summary>
    private static async Task<string> ReadStateAsync(PeeredServer server)
    {
        using var snapshot = new MemoryStream((await server.Api.Get("/v1/snapshot")).Expect(200).Body);
        using var reader = new StreamReader(new GZipStream(snapshot, CompressionMode.Decompress), Encoding.Latin1);
        return await reader.ReadToEndAsync();
    }
}
