using Consul.Fast.Net.MsgPack;
using Consul.Fast.Net.Rpc;
using Consul.Fast.Net.Tests.Captures;

namespace Consul.Fast.Net.Tests.Rpc;

/// <summary>
/// Checks that the server replies to captured requests with the captured bytes, and closes the stream at the same point as in the capture.
/// </summary>
public sealed class RpcServerVectorTests
{
    private const string BadBody = "err-bad-body.hex";

    /// <summary>After these errors the server closes the stream.</summary>
    private static readonly string[] s_closing = [BadBody, "err-illformed.hex", "err-unknown-method.hex", "err-unknown-service.hex"];

    public static TheoryData<string> Conversations() => new(Capture.Names("err-*.hex")
        .Concat(Capture.Names("status-ping*.hex"))
        .Concat(Capture.Names("kvs-*.hex")));

    [Theory]
    [MemberData(nameof(Conversations))]
    public async Task Recorded_requests_get_the_recorded_bytes(string name)
    {
        var capture = Capture.Load(name);
        await using var server = new ServerUnderTest(null, Scripted(capture));
        foreach (uint id in capture.IsMultiplexed ? capture.Streams : [0u])
        {
            var stream = new ServedStream(server);
            await stream.SendAsync(capture.Payload(Side.Caller, id));
            await stream.ExpectAsync(capture.Payload(Side.Server, id));
            Assert.Equal(s_closing.Contains(name), stream.Served.IsCompleted);
            stream.Close();
            await stream.ExpectEndAsync();
        }
    }

    [Theory]
    [InlineData("status-ping.hex")]
    [InlineData("err-app.hex")]
    [InlineData(BadBody)]
    [InlineData("err-unknown-service.hex")]
    public async Task Every_split_of_a_request_gets_the_same_reply(string name)
    {
        var capture = Capture.Load(name);
        byte[] request = capture.Payload(Side.Caller);
        byte[] response = capture.Payload(Side.Server);
        for (int split = 1; split < request.Length; split++)
        {
            await using var server = new ServerUnderTest(null, Scripted(capture));
            var stream = new ServedStream(server);
            await stream.SendAsync(request.AsMemory(0, split));
            Assert.True(stream.IsSilent());
            await stream.SendAsync(request.AsMemory(split));
            await stream.ExpectAsync(response);
        }
    }

    [Fact]
    public async Task One_byte_at_a_time_gets_the_same_reply()
    {
        var capture = Capture.Load("kvs-largevalue.hex");
        await using var server = new ServerUnderTest(null, Scripted(capture));
        var stream = new ServedStream(server);
        foreach (byte b in capture.Payload(Side.Caller)) await stream.SendAsync(new[] { b });
        await stream.ExpectAsync(capture.Payload(Side.Server));
    }

    /// <summary>Builds handlers that replay the captured replies in order, except for replies that the server generates itself.</summary>
    private static RpcMethod[] Scripted(Capture capture)
    {
        var responses = new Queue<(string Name, string? Error, byte[] Body)>();
        CapturedMessage[] messages = [.. capture.Messages.Where(static message => message.From == Side.Server)];
        for (int i = 0; i < messages.Length; i += 2)
        {
            Assert.True(RpcHeaders.TryReadRequest(messages[i].Bytes, out _, out ReadOnlySpan<byte> name));
            Assert.True(RpcHeaders.TryReadResponse(messages[i].Bytes, out _, out string? error));
            responses.Enqueue((System.Text.Encoding.UTF8.GetString(name), error, messages[i + 1].Bytes));
        }

        return
        [
            .. responses.Select(static response => response.Name).Distinct()
                .Where(name => name != "Status.Ping" && (capture.Name == BadBody || !s_closing.Contains(capture.Name)))
                .Select(name => new RpcMethod<RpcNothing, byte[]>(
                    name, RpcScheduling.Inline, RpcCodecs.ReadNothing, Respond, WriteEncoded)),
        ];

        ValueTask<RpcResult<byte[]>> Respond(RpcNothing request, CancellationToken stopping)
        {
            (_, string? error, byte[] body) = responses.Dequeue();
            return new(error is null ? RpcResult<byte[]>.Ok(body) : RpcResult<byte[]>.Fail(error));
        }
    }

    private static void WriteEncoded(MsgPackWriter writer, RpcResult<byte[]> encoded) => writer.WriteRaw(encoded.Value);
}
