using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Tests.Dns.Wire;

[Collection(nameof(Allocations))]
public sealed class ReplyWriterTests
{
    private static readonly byte[] s_question = DnsMessage.Query("Web.service.CONSUL", "SRV");

    [Fact]
    public void A_reply_echoes_the_question_and_its_case()
    {
        DnsMessage reply = Replies.Write(Replies.Instances(2), s_question, Replies.Ample);
        Assert.Equal(0x1234, reply.Id);
        Assert.Equal("""
            NOERROR qr aa rd
            ? Web.service.CONSUL. IN SRV
            = Web.service.CONSUL. 5 IN SRV 1 1 8000 n0.node.dc1.consul.
            = Web.service.CONSUL. 5 IN SRV 1 1 8001 n1.node.dc1.consul.
            + n0.node.dc1.consul. 5 IN A 10.0.0.0
            + n0.node.dc1.consul. 5 IN TXT "key0=value"
            + n1.node.dc1.consul. 5 IN A 10.0.0.1
            + n1.node.dc1.consul. 5 IN TXT "key0=value"

            """, reply.Text);
    }

    [Fact]
    public void Names_are_written_out_without_compression()
    {
        ResponseOptions plain = Replies.Ample with { IsCompressed = false };
        byte[] bytes = Replies.Bytes(Replies.Instances(2), s_question, plain);
        Assert.Equal(Replies.Write(Replies.Instances(2), s_question, Replies.Ample).Text, DnsMessage.Parse(bytes).Text);
        Assert.DoesNotContain(bytes, static letter => letter >= 0xc0);
    }

    [Fact]
    public void Flags_follow_the_question_and_the_agent()
    {
        var rejected = new EncodedResponse(ResponseCode.Refused, AnswerSection.Empty, AnswerSection.Empty)
        {
            IsAuthoritative = false,
            HasEdns = false,
        };
        ResponseOptions recursive = Replies.Ample with { IsRecursive = true };
        byte[] plain = DnsMessage.Query("x", "A", flags: 0x0010, payload: 4096), notify = DnsMessage.Query("x", "A", flags: 0x2110);
        Assert.Equal("REFUSED qr cd\n? x. IN A\n", Replies.Write(rejected, plain, Replies.Ample).Text);
        Assert.Equal(
            "NXDOMAIN qr aa ra cd\n? x. IN A\n+ . OPT 4096 0 \n",
            Replies.Write(EncodedResponse.Empty(ResponseCode.NameError), plain, recursive).Text);
        Assert.Equal("NOERROR qr aa ra\n? x. IN A\n", Replies.Write(EncodedResponse.Empty(ResponseCode.NoError), notify, recursive).Text);
    }

    [Fact]
    public void Soa_serial_is_the_current_time()
    {
        ResourceRecord soa = DnsRecords.Authority(
            Replies.Name("consul"), Replies.Name("ns.consul"), Replies.Name("hostmaster.consul"), (3600, 600, 86400, 7));
        var response = new EncodedResponse(ResponseCode.NameError, AnswerSection.Empty, new AnswerSection([new AnswerPart(soa)]));
        Assert.Equal(
            "NXDOMAIN qr aa rd\n? Web.service.CONSUL. IN SRV\n@ consul. 7 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 7\n",
            Replies.Write(response, s_question, Replies.Ample).Text);
    }

    /// <summary>A truncated response keeps the address records of its instances and drops their TXT records.</summary>
    [Theory]
    [InlineData(10, 512, 3, 3, 3, "qr aa tc rd")]
    [InlineData(3, 512, 3, 3, 6, "qr aa rd")]
    [InlineData(10, 512, 0, 0, 0, "qr aa tc rd")]
    [InlineData(100, 1232, int.MaxValue, 21, 21, "qr aa tc rd")]
    [InlineData(4, 300, int.MaxValue, 4, 4, "qr aa rd")]
    [InlineData(1, 100, int.MaxValue, 1, 1, "qr aa rd")]
    [InlineData(1, 50, int.MaxValue, 1, 0, "qr aa rd")]
    [InlineData(9, 50, int.MaxValue, 1, 0, "qr aa tc rd")]
    public void Records_that_do_not_fit_are_dropped(int parts, int bytesMax, int answersMax, int answers, int additional, string flags)
    {
        ResponseOptions options = Replies.Ample with { BytesMax = bytesMax, AnswersMax = answersMax };
        byte[] bytes = Replies.Bytes(Replies.Instances(parts, isShuffled: true), s_question, options);
        DnsMessage reply = DnsMessage.Parse(bytes);
        Assert.Equal((answers, additional, flags), (reply.Answers.Length, reply.Additional.Length, reply.Flags));
        Assert.True(bytes.Length <= bytesMax || answers == 1);
        Assert.DoesNotContain("tc", Replies.Write(Replies.Instances(parts), s_question, options with { MarksTruncated = false }).Flags);
    }

    [Fact]
    public void A_reply_is_not_written_if_the_buffer_is_too_small()
    {
        Assert.Equal(QueryStatus.Valid, DnsQuery.TryRead(s_question, out DnsQuery query));
        var writer = new ReplyWriter(1);
        int length = Replies.Bytes(Replies.Instances(3), s_question, Replies.Ample).Length;
        Assert.Equal(0, writer.Write(Replies.Instances(3), query, Replies.Ample, new byte[length - 1]));
        Assert.Equal(length, writer.Write(Replies.Instances(3), query, Replies.Ample, new byte[length]));
    }

    /// <summary>Checks each of the three positions, with responses of another size written in between.</summary>
    [Fact]
    public void Records_are_shuffled_uniformly()
    {
        const int Rounds = 8000, Parts = 8;
        var writer = new ReplyWriter(7);
        EncodedResponse response = Replies.Instances(Parts, isShuffled: true, max: 3), other = Replies.Instances(5, isShuffled: true);
        var positions = new int[3, Parts];
        for (int round = 0; round < Rounds; round++)
        {
            if (round % 3 == 0) Replies.Bytes(other, s_question, Replies.Ample, writer);
            string[] answers = Replies.Write(response, s_question, Replies.Ample, writer).Answers;
            Assert.Equal(3, answers.Distinct().Count());
            for (int index = 0; index < answers.Length; index++) positions[index, answers[index].Split(' ')[6][3] - '0']++;
        }

        foreach (int count in positions) Assert.InRange(count, Rounds / Parts * 0.8, Rounds / Parts * 1.2);
    }

    [Fact]
    public void Records_beyond_the_compression_pointer_range_are_intact()
    {
        byte[] bytes = Replies.Bytes(Replies.Instances(700), s_question, Replies.Ample with { BytesMax = 65_523 });
        DnsMessage reply = DnsMessage.Parse(bytes);
        Assert.True(bytes.Length > DnsName.PointerReach * 2);
        Assert.Equal(700, reply.Answers.Length);
        for (int i = 0; i < reply.Answers.Length; i++)
        {
            Assert.EndsWith($" {8000 + i} n{i}.node.dc1.consul.", reply.Answers[i], StringComparison.Ordinal);
            Assert.Contains($"n{i}.node.dc1.consul. 5 IN A 10.0.{i >> 8}.{i & 255}", reply.Additional);
        }
    }

    [Fact]
    public void A_reply_allocates_nothing()
    {
        EncodedResponse response = Replies.Instances(100, isShuffled: true);
        var writer = new ReplyWriter(1);
        byte[] target = new byte[65_536], question = DnsMessage.Query("web.service.consul", "SRV", payload: 1232);
        Allocations.AssertNone(() =>
        {
            for (int i = 0; i < 100; i++)
            {
                DnsQuery.TryRead(question, out DnsQuery query);
                writer.Write(response, query, Replies.Ample with { BytesMax = query.Edns.PayloadSize }, target);
            }
        });
    }
}
