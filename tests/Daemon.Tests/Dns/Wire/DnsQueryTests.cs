using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Tests.Dns.Wire;

public sealed class DnsQueryTests
{
    private const string Web = "03776562 06636f6e73756c 00 0001 0001";
    private const string Opt = "00 0029 1000 00000000";

    [Fact]
    public void A_query_is_parsed()
    {
        byte[] message = DnsMessage.Query("Web.Service.Consul", "SRV", id: 0xbeef, payload: 1232);
        Assert.Equal(QueryStatus.Valid, DnsQuery.TryRead(message, out DnsQuery query));
        Assert.Equal((0xbeef, RecordType.Srv, 1232), (query.Id, query.Type, query.Edns.PayloadSize));
        Assert.Equal("Web.Service.Consul.", DnsName.Format(query.Name));
        Assert.False(query.Edns.HasSubnet);
    }

    [Theory]
    [InlineData("", "Dropped")]
    [InlineData("1234 0100 0001 0000 0000 00", "Dropped")]
    [InlineData("1234 8100 0001 0000 0000 0000" + Web, "Dropped")]
    [InlineData("1234 0100 0001 0000 0000 0000" + Web, "Valid")]
    [InlineData("1234 2100 0001 0000 0000 0000" + Web, "Valid")]
    [InlineData("1234 0900 0001 0000 0000 0000" + Web, "Unsupported")]
    [InlineData("1234 2900 0001 0000 0000 0000" + Web, "Unsupported")]
    [InlineData("1234 7900 0000 ffff 0000 0000", "Unsupported")]
    [InlineData("1234 0100 0000 0000 0000 0000", "Malformed")]
    [InlineData("1234 0100 0002 0000 0000 0000" + Web + Web, "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 0377656206636f6e73756c", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 0377656206636f6e73756c00", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 0377656206636f6e73756c00 0001 00", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 c00c 0001 0001", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 c000 0001 0001", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 0161c00c 0001 0001", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0000 40 0001 0001", "Malformed")]
    [InlineData("1234 0100 0001 0002 0000 0000" + Web, "Malformed")]
    [InlineData("1234 0100 0001 0000 0002 0000" + Web, "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0003" + Web, "Malformed")]
    [InlineData("1234 0100 0001 0001 0000 0000" + Web, "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web, "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + "c00c 0001 0001 00000000 0004 7f0000", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + "c00c 0001 0001 00000000 0004 7f000001", "Valid")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + "c01c 0001 0001 00000000 0000", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0000", "Valid")]
    [InlineData("1234 0100 0001 0000 0000 0002" + Web + Opt + "0000" + Opt + "0000", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + "c00c 0029 1000 00000000 0000", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0001 00", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0004 000a0001", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0005 000a0001 ff", "Valid")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0007 00080003 000118", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0008 00080004 00011800", "Valid")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0008 00080004 00012100", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0008 00080004 00000000", "Valid")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0008 00080004 00000100", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "0008 00080004 00030000", "Malformed")]
    [InlineData("1234 0100 0001 0000 0000 0001" + Web + Opt + "000d 00080009 00012000 0102030405", "Malformed")]
    public void No_count_or_length_is_trusted(string hex, string expected)
    {
        byte[] message = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
        Assert.Equal(expected, DnsQuery.TryRead(message, out _).ToString());
    }

    [Fact]
    public void A_name_that_is_too_long_is_rejected()
    {
        string label = new('a', 49);
        string longest = string.Join('.', Enumerable.Repeat(label, 5)) + ".abc";
        Assert.Equal(QueryStatus.Valid, DnsQuery.TryRead(DnsMessage.Query(longest, "A"), out _));
        Assert.Equal(QueryStatus.Malformed, DnsQuery.TryRead(DnsMessage.Query(longest + "d", "A"), out _));
    }

    [Theory]
    [InlineData("1234 2900 0001 0000 0000 0000" + Web, "NOTIMP qr rd\n")]
    [InlineData("1234 0130 0000 0000 0000 0000", "FORMERR qr rd cd\n")]
    public void Invalid_query_gets_a_header_only_error_response(string hex, string expected)
    {
        byte[] message = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));
        byte[] reply = new byte[100];
        int length = ReplyWriter.WriteError(message, DnsQuery.TryRead(message, out _), reply);
        DnsMessage read = DnsMessage.Parse(reply.AsSpan(0, length));
        Assert.Equal((0x1234, expected), (read.Id, read.Text));
    }

    [Theory]
    [InlineData("00080007 0001 18 00 c00002", "c0000200", ". OPT 1232 0 0008000700011800c00002")]
    [InlineData("00080007 0001 14 00 c00fff", "c00ff000", ". OPT 1232 0 0008000700011400c00ff0")]
    [InlineData("00080008 0002 20 00 20010db8", "20010db8000000000000000000000000", ". OPT 1232 0 000800080002200020010db8")]
    [InlineData("00080004 0000 00 00", "00000000", ". OPT 1232 0 0008000400000000")]
    public void Client_subnet_option_is_echoed(string option, string address, string expected)
    {
        byte[] options = Convert.FromHexString(option.Replace(" ", "", StringComparison.Ordinal));
        Assert.Equal(QueryStatus.Valid, DnsQuery.TryRead(DnsMessage.Query("x", "A", payload: 1232, options: options), out DnsQuery query));
        byte[] subnet = new byte[16];
        Assert.Equal(address, Convert.ToHexStringLower(subnet.AsSpan(0, query.Edns.WriteSubnet(subnet))));
        byte[] reply = new byte[100];
        DnsHeader.Write(reply, 1, 0x8000, 0, 0, 0, 1);
        query.Edns.WriteReply(reply.AsSpan(DnsHeader.Bytes), isForSubnet: false);
        Assert.Equal(expected, DnsMessage.Parse(reply.AsSpan(0, DnsHeader.Bytes + query.Edns.ReplyBytes)).Additional[0]);
    }
}
