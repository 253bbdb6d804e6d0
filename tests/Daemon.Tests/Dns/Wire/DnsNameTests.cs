using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Tests.Dns.Wire;

public sealed class DnsNameTests
{
    [Theory]
    [InlineData("web.service.consul", "web.service.consul.")]
    [InlineData("web.service.consul.", "web.service.consul.")]
    [InlineData("Grüße.x", "Gr\\195\\188\\195\\159e.x.")]
    [InlineData("a b\\c", "a\\032b\\\\c.")]
    [InlineData("", ".")]
    [InlineData(".", ".")]
    public void Name_round_trips_through_text(string text, string expected) =>
        Assert.Equal(expected, DnsName.Format(DnsName.Parse(text)));

    [Fact]
    public void Invalid_name_is_rejected()
    {
        Assert.Null(DnsName.Parse("a..b"));
        Assert.Null(DnsName.Parse(".a"));
        Assert.Null(DnsName.Parse(new string('a', 64)));
        Assert.NotNull(DnsName.Parse(new string('a', 63)));
        string label = new('a', 49);
        string longest = string.Join('.', Enumerable.Repeat(label, 5));
        Assert.Equal(251, DnsName.Parse(longest)!.Length);
        Assert.NotNull(DnsName.Parse(longest + ".abc"));
        Assert.Null(DnsName.Parse(longest + ".abcd"));
    }

    [Theory]
    [InlineData("web.service.consul", "consul", 12)]
    [InlineData("consul", "consul", 0)]
    [InlineData("xconsul", "consul", -1)]
    [InlineData("consul.x", "consul", -1)]
    [InlineData("x", "consul", -1)]
    public void Zone_matches_only_at_a_label_boundary(string name, string zone, int rest)
    {
        bool isWithin = DnsName.IsWithin(DnsName.Parse(name), DnsName.Parse(zone), out int found);
        Assert.Equal(rest, isWithin ? found : -1);
    }

    /// <summary>The label contains the zone's length byte and characters.</summary>
    [Fact]
    public void Zone_bytes_inside_a_label_do_not_match()
    {
        byte[] name = [8, (byte)'x', 6, .. "consul"u8, 0];
        Assert.False(DnsName.IsWithin(name, DnsName.Parse("consul"), out _));
    }

    [Theory]
    [InlineData("01610000", 0, "a.", 3)]
    [InlineData("0161000162c000", 3, "b.a.", 7)]
    [InlineData("01610001 62c000 0163c003", 7, "c.b.a.", 11)]
    [InlineData("c000", 0, null, 0)]
    [InlineData("0161c000", 0, null, 0)]
    [InlineData("c002c000", 0, null, 0)]
    [InlineData("c002c000", 2, null, 0)]
    [InlineData("0161c003c001", 0, null, 0)]
    [InlineData("0161", 0, null, 0)]
    [InlineData("0561", 0, null, 0)]
    [InlineData("0161c0", 0, null, 0)]
    [InlineData("400000", 0, null, 0)]
    [InlineData("800000", 0, null, 0)]
    [InlineData("", 0, null, 0)]
    public void Compression_pointers_must_point_backward(string hex, int at, string? expected, int next)
    {
        byte[] message = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
        byte[] name = new byte[DnsName.BytesMax];
        bool read = DnsName.TryRead(message, ref at, name, out int length);
        Assert.Equal(expected, read ? DnsName.Format(name.AsSpan(0, length)) : null);
        if (read) Assert.Equal(next, at);
    }

    [Fact]
    public void Name_that_is_too_long_after_decompression_is_rejected()
    {
        // Each 63-byte label is followed by a pointer to the previous label.
        var message = new List<byte> { 0 };
        int before = 0;
        for (int i = 0; i < 5; i++)
        {
            int begin = message.Count;
            message.Add(63);
            message.AddRange(Enumerable.Repeat((byte)'a', 63));
            message.AddRange([(byte)(0xc0 | (before >> 8)), (byte)before]);
            before = begin;
        }

        byte[] bytes = [.. message];
        byte[] name = new byte[DnsName.BytesMax];
        int third = 1 + (2 * 66), fourth = 1 + (3 * 66);
        Assert.True(DnsName.TryRead(bytes, ref third, name, out int length));
        Assert.Equal(193, length);
        Assert.False(DnsName.TryRead(bytes, ref fourth, name, out _));
    }
}
