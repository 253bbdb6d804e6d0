using System.Buffers.Binary;
using System.Net;
using System.Text.Json.Nodes;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Protobuf;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Cluster.Tests.Peering;

/// <summary>Plays a Consul 1.16 client agent that calls the gRPC <c>PeeringService</c> on the server port.</summary>
public sealed class PeeringServiceTests
{
    private static readonly JsonNode[] Recorded =
        [.. File.ReadLines(RecordedClusters.GetPath("peering-service.jsonl")).Select(static line => JsonNode.Parse(line)!)];

    [Fact]
    public void Recorded_replies_are_encoded_with_the_same_bytes() => Assert.All(Recorded, static call =>
    {
        byte[] reply = Convert.FromHexString($"{call["reply"]}");
        Assert.Equal(reply, $"{call["method"]}" switch
        {
            "PeeringList" => Recode(reply, GrpcPeeringListProtobuf.Read, GrpcPeeringListProtobuf.Write),
            "PeeringRead" => Recode(reply, GrpcPeeringReplyProtobuf.Read, GrpcPeeringReplyProtobuf.Write),
            "TrustBundleRead" => Recode(reply, GrpcTrustBundleReplyProtobuf.Read, GrpcTrustBundleReplyProtobuf.Write),
            _ => Recode(reply, GrpcTrustBundleListProtobuf.Read, GrpcTrustBundleListProtobuf.Write),
        });
    });

    [Fact]
    public Task Agent_creates_reads_and_deletes_a_peering() => VirtualCluster.RunAsync(1, async cluster =>
    {
        PeeredServer east = await PeeredServer.StartAsync(cluster, "east"), west = await PeeredServer.StartAsync(cluster, "west");
        string token = Proto.Text((await CallAsync(east, "GenerateToken", Proto.Field(1, "west"))).Reply, 1);
        byte[] establish = [.. Proto.Field(1, "east"), .. Proto.Field(2, token)];
        Assert.Equal("0", (await CallAsync(west, "Establish", establish)).Status);
        Assert.Equal("7", (await CallAsync(west, "Establish", establish)).Status);
        await west.ExportAsync("web");
        await cluster.UntilAsync(async () => await west.ReadStateAsync() == "ACTIVE", "the stream");
        await cluster.SettleAsync();

        string trustDomain = await east.ReadTrustDomainAsync(), reader = await west.Api.CreateTokenAsync("""service_prefix "" { policy = "read" }""");
        foreach (JsonNode call in Recorded)
        {
            (string method, byte[] request) = ($"{call["method"]}", Convert.FromHexString($"{call["request"]}"));
            byte[] recorded = Convert.FromHexString($"{call["reply"]}");
            Result result = await CallAsync(west, method, request);
            Assert.Equal(("0", "true", "0s"), (result.Status, result.Headers["knownleader"], result.Headers["lastcontact"]));
            bool isBundle = method.StartsWith("Trust", StringComparison.Ordinal);
            int[] name = isBundle ? [2, 2] : [1, 2];
            Assert.Equal(Proto.Texts(recorded, name), Proto.Texts(result.Reply, name));
            if (isBundle) Assert.Equal(trustDomain, Proto.Text(result.Reply, 2, 1));
            else Assert.Equal(Proto.Texts(recorded, 1, 13, 2), Proto.Texts(result.Reply, 1, 13, 2));
            Assert.Equal("7", (await CallAsync(west, method, request, reader)).Status);
        }

        Assert.Empty(Proto.Find((await CallAsync(west, "TrustBundleListByService", Proto.Field(1, "unexported"))).Reply, 2));
        Assert.Equal("3", (await CallAsync(west, "PeeringList", Proto.Field(1, "other-partition"))).Status);

        byte[] web = Proto.Field(1, "web");
        string index = (await CallAsync(west, "TrustBundleListByService", web)).Headers["index"];
        Task<Result> watch = CallAsync(west, "TrustBundleListByService", web, index: index);
        await cluster.Delay(TimeSpan.FromSeconds(5));
        Assert.False(watch.IsCompleted);
        Assert.Equal("7", (await CallAsync(west, "PeeringDelete", Proto.Field(1, "east"), reader)).Status);
        Assert.Equal("0", (await CallAsync(west, "PeeringDelete", Proto.Field(1, "east"))).Status);
        await cluster.Delay(TimeSpan.FromSeconds(5));
        Assert.True(watch.IsCompleted);
        Assert.Empty(Proto.Find((await watch).Reply, 2));
    });

    private static byte[] Recode<T>(byte[] message, ProtobufParts.PartReader<T> read, ProtobufParts.PartWriter<T> write)
    {
        var reader = new ProtobufReader(message);
        var writer = new ProtobufWriter();
        write(writer, read(ref reader));
        return writer.Written.ToArray();
    }

    private static async Task<Result> CallAsync(
        PeeredServer server, string method, byte[] message, string token = PeeredServer.ManagementToken, string index = "0")
    {
        const byte GrpcMode = 8;
        using var http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, cancellation) =>
            {
                Stream connection = await server.Agent.ConnectAsync(8300, cancellation);
                await connection.WriteAsync(new[] { GrpcMode }, cancellation);
                return connection;
            },
        });
        byte[] frame = [0, 0, 0, 0, 0, .. message];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://server/hashicorp.consul.internal.peering.PeeringService/{method}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { { "x-consul-token", token }, { "min-query-index", index }, { "allow-stale", "true" } },
            Content = new ByteArrayContent(frame) { Headers = { ContentType = new("application/grpc") } },
        };
        using HttpResponseMessage response = await http.SendAsync(request, default);
        byte[] body = await response.Content.ReadAsByteArrayAsync();
        Dictionary<string, string> headers = response.Headers.Concat(response.TrailingHeaders)
            .ToDictionary(static header => header.Key, static header => header.Value.Single());
        return new Result(headers["grpc-status"], headers, [.. body.Skip(5)]);
    }

    private sealed record Result(string Status, Dictionary<string, string> Headers, byte[] Reply);
}
