using System.Buffers;
using Consul.Fast.Net.Yamux;
using static Consul.Fast.Tests.OwnProcess;

namespace Consul.Fast.Net.Tests.Yamux;

/// <summary>Tests that a local bug aborts the process. <see cref="FuzzTests"/> covers frames from peers.</summary>
public sealed class YamuxInvariantTests
{
    [Fact]
    public Task Sharing_a_stream_id_aborts() => AssertViolatesAsync("yamux stream ID 7 used by two streams", static () =>
    {
        var table = new StreamTable();
        table.Add(7, CreateStream());
        table.Add(7, CreateStream());
        return Task.CompletedTask;
    });

    [Fact]
    public Task Unlinking_from_another_list_aborts() => AssertViolatesAsync("yamux stream 0 removed from a list that it is not in", static () =>
    {
        YamuxStream stream = CreateStream();
        new StreamList(timed: false).Append(stream);
        new StreamList(timed: false).Remove(stream);
        return Task.CompletedTask;
    });

    [Fact]
    public Task Sending_after_a_fin_aborts() => AssertViolatesAsync("yamux stream 1 sent a frame after it ended", static async () =>
    {
        await using var pair = new SessionPair(static accepted => accepted.Release());
        pair.Client.TryOpenStream(out YamuxStream? stream);
        stream!.IsFinSent = true;
        await stream.Output.WriteAsync(new byte[1]);
    });

    [Fact]
    public Task Reusing_an_open_stream_aborts() => AssertViolatesAsync("yamux stream 3 reused while open", static async () =>
    {
        await using var pair = new SessionPair(static accepted => accepted.Release());
        pair.Client.TryOpenStream(out YamuxStream? stream);
        stream!.Release();
        // Recycling a stream twice links it to itself.
        stream.NextSpare = stream;
        pair.Client.TryOpenStream(out _);
        pair.Client.TryOpenStream(out _);
    });

    private static YamuxStream CreateStream() => new(null!, MemoryPool<byte>.Shared);
}
