using System.Buffers;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.Tests.Records;

public sealed class GoTimeTests
{
    /// <summary>Go's binary and JSON encodings of these times.</summary>
    [Theory]
    [InlineData("01000000000000000000000000ffff", "0001-01-01T00:00:00Z")]
    [InlineData("010000000ee2b744d015b0bc2e0000", "2026-12-18T15:14:24.363904046Z")]
    [InlineData("010000000ee2b744d000000001ffff", "2026-12-18T15:14:24.000000001Z")]
    [InlineData("010000000ee2b744d01dcd6500003c", "2026-12-18T16:14:24.5+01:00")]
    [InlineData("010000000ee2b744d000000000feb6", "2026-12-18T09:44:24-05:30")]
    [InlineData("020000000ee2b744d00000000000121e", "2026-12-18T15:32:54+00:18")]
    public void Binary_encoding_round_trips(string binary, string text)
    {
        GoTime time = Read(binary);
        Assert.Equal(text, time.ToString());
        var output = new ArrayBufferWriter<byte>();
        GoTimeCodec.Write(new MsgPackWriter(output), time);
        Assert.Equal(binary, Convert.ToHexStringLower(output.WrittenSpan[1..]));
    }

    [Theory]
    [InlineData("2024-11-30T15:35:12Z", "2024-11-30T15:35:12Z")]
    [InlineData("2024-11-30T15:35:12.1234567899Z", "2024-11-30T15:35:12.123456789Z")]
    [InlineData("2024-11-30T15:35:12.50+01:00", "2024-11-30T15:35:12.5+01:00")]
    [InlineData("2024-11-30T15:35:12-05:30", "2024-11-30T15:35:12-05:30")]
    [InlineData("2024-11-30T15:35:12+01:60", "2024-11-30T15:35:12+02:00")]
    public void RFC_3339_text_is_parsed(string text, string again)
    {
        Assert.True(GoTime.TryParse(text, out GoTime time));
        Assert.Equal(again, time.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("2024-11-30")]
    [InlineData("2024-11-30T15:35:12")]
    [InlineData("2024-11-31T15:35:12Z")]
    [InlineData("2024-11-30T15:35:12.Z")]
    [InlineData("2024-11-30T15:35:12.5")]
    [InlineData("2024-11-30T15:35:12+1:00")]
    [InlineData("2024-11-30T15:35:12+25:00")]
    [InlineData("2024-11-30T15:35:12Z ")]
    [InlineData("0001-01-01T00:00:00+01:00")]
    public void Invalid_time_text_is_rejected(string text) => Assert.False(GoTime.TryParse(text, out _));

    [Fact]
    public void Time_zone_does_not_change_the_instant()
    {
        Assert.True(GoTime.TryParse("2024-11-30T16:35:12.5+01:00", out GoTime time));
        Assert.Equal(new DateTime(2024, 11, 30, 15, 35, 12, 500, DateTimeKind.Utc), time.ToUtc());
        Assert.Equal("2024-11-30T15:35:12.5Z", GoTime.From(time.ToUtc()).ToString());
    }

    [Theory]
    [InlineData("2024-11-30T15:35:59.499999999Z", "2024-11-30T15:35:59Z")]
    [InlineData("2024-11-30T15:35:59.5+01:00", "2024-11-30T15:36:00+01:00")]
    public void Half_a_second_is_rounded_up(string text, string rounded)
    {
        Assert.True(GoTime.TryParse(text, out GoTime time));
        Assert.Equal(rounded, time.RoundToSecond().ToString());
    }

    [Theory]
    [InlineData("01")]
    [InlineData("030000000ee2b744d000000000ffff")]
    [InlineData("010000000ee2b744d000000000ffff00")]
    [InlineData("01ffffffffffffffff00000000ffff")]
    [InlineData("010000000ee2b744d03b9aca00ffff")]
    public void Invalid_binary_time_is_rejected(string binary)
    {
        var reader = new MsgPackReader(Encode(binary));
        GoTimeCodec.Read(ref reader);
        Assert.True(reader.Failed);
    }

    private static GoTime Read(string binary)
    {
        var reader = new MsgPackReader(Encode(binary));
        GoTime time = GoTimeCodec.Read(ref reader);
        Assert.False(reader.Failed);
        return time;
    }

    private static byte[] Encode(string binary)
    {
        var output = new ArrayBufferWriter<byte>();
        new MsgPackWriter(output).WriteBytes(Convert.FromHexString(binary));
        return output.WrittenSpan.ToArray();
    }
}
