using System.IO.Pipelines;
using Consul.Fast.Net.Yamux;

namespace Consul.Fast.Net.Tests.Yamux;

/// <summary>Tests the limits on the resources a peer can consume, and the effect on other streams and sessions.</summary>
[Collection("Alone")]
public sealed class LimitTests
{
    private const int Initial = YamuxSession.InitialWindow, Max = YamuxSession.WindowMax;

    [Fact]
    public Task Hundred_thousand_streams_cost_bounded_memory() => OwnProcess.RunAsync(static async () =>
    {
        await using var test = new SessionUnderTest();
        YamuxStream mine = await test.AcceptAsync(0x7fff_ffff);
        long before = OwnProcess.Held();
        int acknowledged = 0;
        int reset = 0;
        for (uint start = 0; start < 100_000; start += 1000)
        {
            IEnumerable<int> batch = Enumerable.Range(0, 1000);
            await test.Peer.SendAsync([.. batch.Select(i => RawPeer.Data((start + (uint)i) * 2, "abcde"u8, FrameFlags.Syn))]);
            while (!test.Peer.IsQuiet())
            {
                FrameHeader header = (await test.Peer.ReadAsync())!.Header;
                if (header.Has(FrameFlags.Rst)) reset++;
                else acknowledged++;
            }
        }

        int max = new YamuxSettings().MaxStreams;
        Assert.Equal(max - 1, acknowledged);
        Assert.Equal(100_000 - max + 1, reset);
        Assert.Equal(max, test.Session.StreamCount);
        Assert.Single(test.Logged, line => line.Contains("too many are open", StringComparison.Ordinal));

        // Each stream costs its own object plus a 4 KiB block of unread data, which counts against the receive budget.
        Assert.InRange(test.Session.UnreadBytes, 1, new YamuxSettings().SessionReceiveMax);
        Assert.InRange(OwnProcess.Held() - before, 0, max * (4096L + 1500));

        await test.Peer.SendAsync(RawPeer.Data(mine.Id, "still"u8));
        Assert.Equal("still"u8.ToArray(), await mine.ReceiveAsync(5));
    });

    [Fact]
    public async Task Rapid_reset_cannot_bypass_the_stream_limit()
    {
        await using var test = new SessionUnderTest(settings: new YamuxSettings { MaxStreams = 10 });
        for (uint id = 1; id < 41; id += 2)
            await test.Peer.SendAsync(RawPeer.Update(id, FrameFlags.Syn), RawPeer.Update(id, FrameFlags.Rst));
        Assert.Equal(10, test.Accepted.Count);
        Assert.Equal(0, test.Session.StreamCount);
        test.Accepted.First().Release();
        await test.Peer.SendAsync(RawPeer.Update(41, FrameFlags.Syn), RawPeer.Update(43, FrameFlags.Syn));
        Assert.Equal(11, test.Accepted.Count);
        Assert.Equal(41u, test.Accepted.Last().Id);
    }

    [Fact]
    public Task Idle_streams_are_small() => OwnProcess.RunAsync(static async () =>
    {
        await using var test = new SessionUnderTest();
        test.OnAccept = static stream => _ = stream.Input.ReadAsync().AsTask();
        await test.Peer.SendAsync([.. Enumerable.Range(0, 100).Select(i => RawPeer.Update((uint)i * 2, FrameFlags.Syn))]);
        long before = OwnProcess.Held();
        await test.Peer.SendAsync([.. Enumerable.Range(1000, 5000).Select(i => RawPeer.Update((uint)i * 2, FrameFlags.Syn))]);
        while (!test.Peer.IsQuiet()) await test.Peer.ReadAsync();
        long each = (OwnProcess.Held() - before) / 5000;
        Assert.InRange(each, 1, 1200);
        Assert.Equal(0, test.Blocks);
    });

    [Fact]
    public async Task Stream_with_too_much_unread_data_is_reset_and_others_continue()
    {
        var settings = new YamuxSettings { SessionReceiveMax = 300_000, ReceiveBudget = new YamuxReceiveBudget(10_000_000) };
        await using var test = new SessionUnderTest(settings: settings);
        YamuxStream slow = await test.AcceptAsync(1);
        YamuxStream slower = await test.AcceptAsync(3);
        YamuxStream good = await test.AcceptAsync(5);
        await test.Peer.SendAsync(RawPeer.Data(1, new byte[200_000]), RawPeer.Data(3, new byte[200_000]));
        await test.Peer.ExpectAsync(FrameType.WindowUpdate, FrameFlags.Rst, 3, 0);
        Assert.Equal("connection reset", slower.Failure);
        Assert.Contains(test.Logged, line => line.Contains("too much unread data", StringComparison.Ordinal));
        await test.Peer.SendAsync(RawPeer.Data(5, "ok"u8));
        Assert.Equal("ok"u8.ToArray(), await good.ReceiveAsync(2));
        Assert.Equal(200_000, (await slow.ReceiveAsync(200_000)).Length);
        Assert.Equal(0, test.Session.UnreadBytes);
        Assert.Equal(0, settings.ReceiveBudget.Used);
    }

    [Fact]
    public async Task Shared_budget_limits_the_largest_consumers_first()
    {
        var budget = new YamuxReceiveBudget(8 << 20);
        var settings = new YamuxSettings { ReceiveBudget = budget };
        await using var hoarder = new SessionUnderTest(settings: settings);
        await using var modest = new SessionUnderTest(settings: settings);
        for (uint id = 1; id < 101; id += 2)
            await hoarder.Peer.SendAsync(RawPeer.Data(id, new byte[YamuxSession.InitialWindow], FrameFlags.Syn));
        Assert.InRange(budget.Used, 1, budget.BytesMax * 3 / 4);
        Assert.InRange(hoarder.Session.StreamCount, 20, 30);

        YamuxStream stream = await modest.AcceptAsync(1);
        await modest.Peer.SendAsync(RawPeer.Data(1, new byte[100_000]));
        Assert.Equal(100_000, (await stream.ReceiveAsync(100_000)).Length);
        Assert.Null(stream.Failure);
        foreach (YamuxStream held in hoarder.Accepted) held.Release();
        Assert.Equal(0, budget.Used);
    }

    [Fact]
    public async Task Peer_that_never_reads_its_ping_acks_gets_backpressure()
    {
        await using var test = new SessionUnderTest(capacity: 1);
        byte[][] pings = [.. Enumerable.Range(0, 4000).Select(i => RawPeer.Frame(FrameType.Ping, FrameFlags.Syn, 0, (uint)i))];
        Task sent = Task.CompletedTask;
        int rounds = 0;
        while (sent.IsCompleted)
        {
            Assert.InRange(++rounds, 1, 100);
            sent = test.Peer.SendAsync(pings);
        }

        Assert.InRange(test.Blocks, 1, 100);

        // The session resumes reading as soon as the peer reads the acks.
        for (int i = 0; i < rounds * pings.Length; i++)
            await test.Peer.ExpectAsync(FrameType.Ping, FrameFlags.Ack, 0, (uint)(i % pings.Length));
        await sent;
    }

    [Fact]
    public async Task Openers_wait_while_256_streams_are_unacknowledged()
    {
        await using var test = new SessionUnderTest(YamuxRole.Client);
        for (int i = 0; i < 256; i++) test.Open();
        Assert.False(test.Session.TryOpenStream(out _));
        Assert.Null(test.Session.OpenFailure);
        Task<YamuxStream?>[] waiting = [.. Enumerable.Range(0, 3).Select(_ => test.Session.OpenStreamAsync(default).AsTask())];
        using var cancel = new CancellationTokenSource();
        Task<YamuxStream?> cancelled = test.Session.OpenStreamAsync(cancel.Token).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        Assert.DoesNotContain(waiting, task => task.IsCompleted);

        await test.Peer.SendAsync(RawPeer.Update(1, FrameFlags.Ack), RawPeer.Update(1, FrameFlags.Ack));
        Assert.Equal(513u, (await (await Task.WhenAny(waiting)))!.Id);
        await test.Peer.SendAsync(RawPeer.Update(3, FrameFlags.Rst), RawPeer.Update(5, FrameFlags.Ack));
        await Task.WhenAll(waiting).WaitAsync(Until.Deadline);
        Assert.False(test.Session.TryOpenStream(out _));
    }

    [Fact]
    public async Task End_of_the_session_wakes_openers()
    {
        await using var test = new SessionUnderTest(YamuxRole.Client, new YamuxSettings { AcceptBacklog = 1 });
        test.Open();
        Task<YamuxStream?> waiting = test.Session.OpenStreamAsync(default).AsTask();
        test.Peer.Close();
        Assert.Null(await waiting.WaitAsync(Until.Deadline));
    }

    [Fact]
    public async Task Small_flushes_that_wait_share_blocks()
    {
        await using var test = new SessionUnderTest(capacity: 1);
        YamuxStream stream = await test.AcceptAsync(1);
        for (int i = 0; i < 10_000; i++) await stream.SendAsync("x"u8.ToArray());
        Assert.InRange(test.Blocks, 1, 6);
    }

    [Fact]
    public async Task WhenWritten_completes_once_the_connection_accepts_the_data()
    {
        await using var test = new SessionUnderTest(capacity: 1000);
        YamuxStream stream = await test.AcceptAsync(1);
        Assert.True(test.Session.WhenWrittenAsync().IsCompleted);
        await stream.SendAsync(new byte[5000]);
        Task written = test.Session.WhenWrittenAsync();
        Assert.False(written.IsCompleted);
        Assert.Equal(5000u, (await test.Peer.ReadAsync())!.Header.Length);
        await written.WaitAsync(Until.Deadline);
    }

    [Fact]
    public Task Window_grows_for_a_prompt_reader_and_shrinks_for_a_slow_one() => Task.Run(static async () =>
    {
        await using var test = new SessionUnderTest(settings: new() { ReceiveBudget = new(256 << 20) });
        YamuxStream stream = await test.AcceptAsync(1);
        Task draining = DrainAsync(stream);
        Assert.Equal(4 * Initial, await SendWindowAsync(test, Initial));
        Assert.Equal(Max, await SendWindowAsync(test, 4 * Initial));
        Assert.Equal(Max, await SendWindowAsync(test, Max));
        Assert.Equal(0, test.Session.UnreadBytes);

        stream.Input.CancelPendingRead();
        await draining;
        foreach (int window in (int[])[Max, Initial])
        {
            Assert.Equal(0, await SendWindowAsync(test, window));
            Assert.Equal(window, test.Session.UnreadBytes);
            await stream.ReceiveAsync(window);
            await test.Peer.ExpectAsync(FrameType.WindowUpdate, FrameFlags.None, 1, Initial);
        }
    });

    [Theory]
    [InlineData(64, 64)]
    [InlineData(8, 0)]
    public Task Window_does_not_grow_without_spare_budget(int sessionMegabytes, int usedMegabytes) => Task.Run(async () =>
    {
        var budget = new YamuxReceiveBudget(256 << 20);
        budget.Add(usedMegabytes << 20);
        await using var test = new SessionUnderTest(settings: new() { ReceiveBudget = budget, SessionReceiveMax = sessionMegabytes << 20 });
        YamuxStream stream = await test.AcceptAsync(1);
        Task draining = DrainAsync(stream);
        Assert.Equal(Initial, await SendWindowAsync(test, Initial));
        stream.Input.CancelPendingRead();
        await draining;
    });

    private static async Task DrainAsync(YamuxStream stream)
    {
        while (true)
        {
            ReadResult result = await stream.Input.ReadAsync().ConfigureAwait(false);
            stream.Input.AdvanceTo(result.Buffer.End);
            if (result.IsCanceled || result.IsCompleted) return;
        }
    }

    /// <summary>Returns the credit that the session grants before it replies to a ping that follows the data.</summary>
    private static async Task<long> SendWindowAsync(SessionUnderTest test, int window)
    {
        byte[] payload = new byte[16 * 1024];
        for (int sent = 0; sent < window; sent += payload.Length) await test.Peer.SendAsync(RawPeer.Data(1, payload));
        await test.Peer.SendAsync(RawPeer.Frame(FrameType.Ping, FrameFlags.Syn, 0, 7));
        long credit = 0;
        while ((await test.Peer.ReadAsync())!.Header is { Type: FrameType.WindowUpdate } update) credit += update.Length;
        return credit;
    }
}
