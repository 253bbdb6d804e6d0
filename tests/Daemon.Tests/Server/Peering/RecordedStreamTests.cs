using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Grpc.Wire;
using Consul.Fast.Daemon.Server.Peering.Core;
using Consul.Fast.Daemon.Server.Peering.Wire;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;
using CsCheck;

namespace Consul.Fast.Daemon.Tests.Server.Peering;

/// <summary>Compares the stream's core with recordings of two Consul 1.16 clusters, and fuzzes it with their messages.</summary>
public sealed class RecordedStreamTests : IDisposable
{
    private const string EastId = "3d0716cb-7861-eec1-2f71-2e89faed0066";

    private static readonly byte[][] s_messages = [.. ReadLines("stream-messages.hex").Select(Convert.FromHexString)];

    private readonly CoreCluster _west = new("dc-west");

    public void Dispose() => _west.Dispose();

    [Fact]
    public void Recorded_messages_round_trip() => Assert.All(s_messages, static bytes =>
    {
        PeerMessage message = PeerMessageCodec.Read(bytes)!;
        Assert.Equal(GrpcFrame.Wrap(bytes), SessionUnderTest.Frame(message));
        if (message is not PeerMessage.Response response) return;
        ImportDecoder.Decode(PeerResourceKey.ParseType(response.Url), response.Id, response.Content.Span, new(), new(long.MaxValue), out string? error);
        Assert.Null(error);
    });

    [Fact]
    public void Dialer_starts_with_the_recorded_messages()
    {
        var open = (PeerMessage.Open)PeerMessageCodec.Read(s_messages[0])!;
        ClusterPeering peering = _west.AddPeering("east", open.PeerId);
        _west.Must(PeeringSecretsRequest.Establish(peering.Id, open.Secret));
        Assert.Equal(s_messages.Take(5).Select(static bytes => GrpcFrame.Wrap(bytes)), new SessionUnderTest(_west, "east").Greeting.Select(SessionUnderTest.Frame));
    }

    /// <summary>The order and number of messages are free, so the last version of each listed resource is compared after each step.</summary>
    [Fact]
    public async Task Exports_equal_the_recorded_ones()
    {
        await using TestServer east = await TestServer.StartAsync(name: "server", datacenter: "dc-east", isEmpty: true);
        const string Id = "00000000-0000-0000-0000-000000000001";
        await east.Commands.ProposeAsync(new CARequest { Op = CARequest.SetConfig, Configuration = new() { ClusterId = EastId } });
        await east.Commands.ProposeAsync(new PeeringWriteRequest(new() { Id = Id, Name = "west" }, PeeringSecretsRequest.Generate(Id, "a")));
        await east.Commands.ProposeAsync(PeeringSecretsRequest.Exchange(Id, "a", "b"));
        await east.Commands.ProposeAsync(PeeringSecretsRequest.Promote(Id, "b"));
        var session = new SessionUnderTest(() => east.Store.Current, static _ => Assert.Fail("nothing is imported"), "west", "dc-east");
        Dictionary<string, PeerMessage.Response> expected = session.Subscribe(PeerResourceType.Service).ToDictionary(static each => each.Id);
        var sent = new Dictionary<string, PeerMessage.Response>(expected);
        foreach (JsonElement step in ReadJson("replication.jsonl"))
        {
            foreach (JsonElement write in step.GetProperty("east").GetProperty("writes").EnumerateArray())
            {
                byte[]? body = write[2].ValueKind == JsonValueKind.Null ? null : Encoding.UTF8.GetBytes(write[2].GetRawText());
                Assert.Equal(200, (await east.SendAsync(new HttpMethod(write[0].GetString()!), write[1].GetString()!, body)).Status);
            }

            List<PeerMessage.Response> recorded = [.. GetSent(step)], responses = session.TakeResponses();
            if (recorded.Count == 0) Assert.Empty(responses);
            foreach (PeerMessage.Response response in recorded) expected[response.Id] = response;
            foreach (PeerMessage.Response response in responses) sent[response.Id] = response;
            string[] listed = [.. session.Session.ExportedServices.SelectMany(static name => new[] { name, name + "-sidecar-proxy" })];
            Assert.Empty(responses.Select(static response => response.Id).Except([.. listed, "exported-service-list"]));
            Assert.Equal(expected["exported-service-list"].Content.ToArray(), sent["exported-service-list"].Content.ToArray());
            Assert.All(listed, id => Assert.Equal(Describe(expected.GetValueOrDefault(id)), Describe(sent[id])));
        }

        // The order of map entries is random in Go, so the size and the decoded fields are compared.
        static string Describe(PeerMessage.Response? response)
        {
            var reader = new ProtobufReader(response is null ? [] : response.Content.Span);
            var instances = new List<CheckServiceNode>();
            int size = response?.Content.Length ?? 0;
            while (reader.ReadTag() > 0) instances.Add(ProtobufParts.Read(ref reader, CheckServiceNodeProtobuf.Read));
            for (int i = 0; i < instances.Count; i++)
            {
                if (instances[i].Checks is not [{ Status: CheckStatus.Maintenance } check]) continue;
                instances[i] = instances[i] with { Checks = [check with { Status = CheckStatus.Critical }] };
                size -= CheckStatus.Maintenance.Length - CheckStatus.Critical.Length;
            }

            return $"{size} {Encoding.Latin1.GetString(SessionUnderTest.EncodeAll([.. instances]))}";
        }
    }

    [Fact]
    public void Recorded_resources_are_imported()
    {
        _west.AddPeering("east", acceptorId: "id");
        var session = new SessionUnderTest(_west, "east");
        var expected = new Dictionary<string, string[]>();
        foreach (JsonElement step in ReadJson("replication.jsonl"))
        {
            foreach (PeerMessage.Response response in GetSent(step))
                Assert.Null(session.Push(PeerResourceKey.ParseType(response.Url), response.Id, response.Content.ToArray()));
            foreach (JsonProperty read in step.GetProperty("west").GetProperty("reads").EnumerateObject())
            {
                if (read.Name.Split('/', '?') is not ["", "v1", "health", "service", var name, "peer=east"]) continue;
                expected[name] = [.. read.Value.EnumerateArray().Select(static each => string.Join(
                    ' ', each.GetProperty("Node").GetProperty("Address"), each.GetProperty("Service").GetProperty("ID"),
                    string.Concat(each.GetProperty("Checks").EnumerateArray().Select(static check => check.GetProperty("Status"))))
                    .Replace(CheckStatus.Maintenance, CheckStatus.Critical, StringComparison.Ordinal))];
            }

            Assert.All(expected, pair => Assert.Equal(pair.Value, _west.Imported("east", pair.Key).Select(static each =>
                $"{each.Node.Address} {each.Service.Id} {string.Concat(each.Checks.Select(static check => check.Status))}")));
        }

        Assert.Contains("web", expected.Keys);
        Assert.Empty(_west.ImportedNames("east"));
    }

    [Fact]
    public void Invalid_responses_get_the_recorded_rejections()
    {
        _west.AddPeering("east");
        var session = new SessionUnderTest(_west, "east");
        JsonElement[] messages =
            [.. from row in ReadJson("stream-errors.jsonl") where row.TryGetProperty("message", out _) select row.GetProperty("message")];
        foreach (JsonElement response in Select("Response"))
        {
            bool hasResource = response.TryGetProperty("Resource", out JsonElement resource);
            session.Send(new PeerMessage.Response(
                Text(response, "Nonce"), Text(response, "ResourceURL"), Text(response, "ResourceID"), hasResource ? Text(resource, "TypeURL") : null,
                hasResource && resource.GetProperty("Value") is { ValueKind: JsonValueKind.String } hex ? Convert.FromHexString(hex.GetString()!) : [],
                response.TryGetProperty("Operation", out JsonElement operation) ? operation.GetInt32() : 0));
        }

        PeerMessage[] expected =
        [
            .. from request in Select("Request")
               where request.TryGetProperty("Error", out _)
               let error = request.GetProperty("Error")
               select new PeerMessage.Request(
                   Text(request, "ResourceURL"), Text(request, "ResponseNonce"),
                   new GrpcStatus((GrpcCode)error.GetProperty("Code").GetInt32(), Text(error, "Message"))),
        ];
        Assert.Equal(7, expected.Length);
        Assert.Equal(expected, session.Run());
        Assert.Null(session.Session.End);

        IEnumerable<JsonElement> Select(string kind) =>
            from message in messages where message.TryGetProperty(kind, out _) select message.GetProperty(kind);

        static string Text(JsonElement json, string name) => json.TryGetProperty(name, out JsonElement text) ? text.GetString()! : "";
    }

    [Fact]
    public void Mutated_messages_never_throw_or_reach_local_data()
    {
        _west.Register(CoreCluster.CreateInstance("web", 1));
        _west.AddPeering("east", acceptorId: "id");
        CheckServiceNode local = _west.State.CheckServiceNodes("web", watches: null).Value.Single();
        byte[][] seeds = [.. s_messages, .. ReadJson("replication.jsonl").SelectMany(GetSent).Select(static each => SessionUnderTest.Frame(each)[5..])];
        var limits = new PeeringLimits { MaxMessageSize = 4096 };
        Gen.Select(Gen.Int[0, seeds.Length - 1].Select(index => seeds[index]), Gen.Select(Gen.Int[0, 1 << 20], Gen.Byte).Array[1, 4], Gen.Int[1, 5000]).Holds(
            (seed, mutations, cut) =>
            {
                byte[] frame = GrpcFrame.Wrap(seed);
                foreach ((int position, byte value) in mutations) frame[position % frame.Length] = value;
                var session = new SessionUnderTest(_west, "east", limits);
                foreach (byte[] chunk in frame.Concat(GrpcFrame.Wrap(seed.AsSpan(0, cut % seed.Length))).Chunk(cut))
                    session.Session.Receive(chunk, session.Now);
                Assert.DoesNotContain(null, session.Run());
                Assert.True(local.HasSameRows(_west.State.ServiceDump(kind: null, watches: null).Value.Single()));
                Assert.InRange(session.Session.Importer.Problems.All.Count, 0, PeerProblems.CountMax);
            },
            rounds: 1500);
        Assert.NotEmpty(_west.Imports);
    }

    private static IEnumerable<string> ReadLines(string name) => File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Vectors", "peering", name));

    private static IEnumerable<JsonElement> ReadJson(string name) => ReadLines(name).Select(static line => JsonElement.Parse(line));

    private static IEnumerable<PeerMessage.Response> GetSent(JsonElement step) => step.GetProperty("east").GetProperty("sent").EnumerateArray()
        .Select(static sent => (PeerMessage.Response)PeerMessageCodec.Read(Convert.FromHexString(sent.GetProperty("hex").GetString()!))!);
}
