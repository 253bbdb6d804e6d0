using Consul.Fast.Net.Http2;
using static Consul.Fast.Net.Tests.Http2.ServerUnderTest;

namespace Consul.Fast.Net.Tests.Http2;

/// <summary>
/// Feeds random frames, split at random points. The connection must never hang, and the split must not affect the outcome.
/// </summary>
public sealed class Http2FuzzTests
{
    [Fact]
    public async Task Random_input_has_the_same_outcome_for_any_split()
    {
        var ends = new HashSet<string>();
        for (int seed = 0; seed < 1500; seed++)
        {
            var random = new Random(seed);
            byte[] bytes = Generate(random);
            string whole = await FeedAsync([bytes]);
            string pieces = await FeedAsync(Cut(bytes, random));
            Assert.True(whole == pieces, $"seed {seed}: {whole} is not {pieces}");
            ends.Add(whole);
        }

        // The inputs covered most error kinds, and some inputs were valid.
        Assert.True(ends.Count > 12, string.Join(", ", ends));
        Assert.Contains("", ends);
    }

    /// <summary>Generates mostly well-formed frames on a few streams to reach many stream states, then corrupts some inputs.</summary>
    private static byte[] Generate(Random random)
    {
        var bytes = new List<byte>(random.Next(30) == 0 ? [] : Settings(random.Next(4) == 0 ? random.Next(20) : 65_535));
        int last = -1;
        for (int i = random.Next(1, 40); i > 0; i--)
        {
            int known = 1 + (2 * random.Next(Math.Max(1, (last + 1) / 2)));
            byte[] payload = new byte[random.Next(8) == 0 ? random.Next(20_000) : random.Next(12)];
            random.NextBytes(payload);
            bytes.AddRange(random.Next(12) switch
            {
                < 4 => Request(last += 2, (random.Next(4) == 0 ? "#" : "") + new string('x', random.Next(30)), random.Next(2)),
                < 6 => Frame(Http2FrameType.Data, random.Next(2), known, payload),
                6 => Frame(Http2FrameType.Reset, 0, known, Number(8)),
                7 => Frame(Http2FrameType.WindowUpdate, 0, random.Next(2) * known, Number(random.Next(1, 100_000))),
                8 => Frame(Http2FrameType.Ping, random.Next(2), 0, new byte[8]),
                9 => Settings(random.Next(100_000)),
                10 => Frame(Http2FrameType.Headers, 4 + random.Next(2), last += 2, Convert.FromHexString(HeaderDecoderTests.Recorded)),
                _ => random.Next(6) > 0 ? [] : Frame((Http2FrameType)random.Next(11), random.Next(64), random.Next(12), payload),
            });
        }

        byte[] result = [.. bytes];
        if (random.Next(3) == 0 && result.Length > 0) result[random.Next(result.Length)] ^= (byte)(1 << random.Next(8));
        return random.Next(3) == 0 ? result[..random.Next(result.Length + 1)] : result;
    }

    private static byte[][] Cut(byte[] bytes, Random random)
    {
        var pieces = new List<byte[]>();
        for (int at = 0; at < bytes.Length;)
        {
            int length = Math.Min(random.Next(1, random.Next(2) == 0 ? 30 : 9000), bytes.Length - at);
            pieces.Add(bytes[at..(at + length)]);
            at += length;
        }

        return [.. pieces];
    }

    /// <summary>Feeds the input and returns the connection's error, or an empty string if it closed cleanly.</summary>
    private static async Task<string> FeedAsync(byte[][] pieces)
    {
        using var server = new ServerUnderTest();
        foreach (byte[] piece in pieces)
        {
            if (server.Ended.IsCompleted) break;
            server.Send(piece);
        }

        server.Close();
        string? error = await server.Ended.WaitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(0, server.Connection.StreamCount);
        return error ?? "";
    }
}
