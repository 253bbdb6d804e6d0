using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Tests.Dns.Wire;

/// <summary>
/// Fuzzes corrupted and random messages, and random responses with random size limits. Runs with fresh seeds for
/// <c>CONSUL_FAST_FUZZ_SECONDS</c> seconds if that variable is set, and otherwise with a few thousand fixed seeds.
/// </summary>
public sealed class DnsFuzzTests
{
    private const int Seeds = 5_000;

    private static readonly byte[][] s_samples =
    [
        DnsMessage.Query("web.service.consul", "SRV"),
        DnsMessage.Query("n1.node.dc1.consul", "A", payload: 4096),
        DnsMessage.Query("x.query.consul", "ANY", payload: 512, options: Convert.FromHexString("0008000700011800c00002")),
        DnsMessage.Query("4.3.2.1.in-addr.arpa", "PTR", payload: 1232, options: Convert.FromHexString("000a0008000102030405060700030000")),
        Replies.Bytes(Replies.Instances(5), DnsMessage.Query("web.service.consul", "SRV"), Replies.Ample),
        Replies.Bytes(
            new EncodedResponse(ResponseCode.NoError, new AnswerSection(
                [new AnswerPart(DnsRecords.Name(null, RecordType.Cname, 3, Replies.Name("a.b"))), new AnswerPart(DnsRecords.Address(Replies.Name("a.b"), 3, [1, 2, 3, 4]))]),
                AnswerSection.Empty),
            DnsMessage.Query("c.d", "A"),
            Replies.Ample),
    ];

    [Fact]
    public void Any_message_is_handled_safely() => Run(seed =>
    {
        var random = new Random(seed);
        byte[] message = Damage(random);
        byte[] target = new byte[1024];
        QueryStatus status = DnsQuery.TryRead(message, out DnsQuery query);
        if (status is QueryStatus.Malformed or QueryStatus.Unsupported) ReplyWriter.WriteError(message, status, target);
        if (status == QueryStatus.Valid)
        {
            Assert.InRange(DnsName.Format(query.Name).Length, 1, 1020);
            int length = new ReplyWriter(1).Write(EncodedResponse.Empty(ResponseCode.NameError), query, Replies.Ample, target);
            Assert.Equal(query.Id, DnsMessage.Parse(target.AsSpan(0, length)).Id);
            Assert.True(ReplyReader.IsResponseTo(target.AsSpan(0, length), query));
        }

        if (ReplyReader.TryReadAddresses(message) is { } records)
            Assert.All(records, static record => Assert.InRange(record.Data.Length, 1, DnsName.BytesMax));
    });

    /// <summary>For any records and any size limit, the response fits, can be parsed and contains no extraneous records.</summary>
    [Fact]
    public void Every_response_fits_its_size_limit() => Run(seed =>
    {
        var random = new Random(seed);
        AnswerSection answers = Section(random, 40, random.Next(2) == 0), authority = Section(random, 4, !answers.IsShuffled);
        var response = new EncodedResponse(ResponseCode.NoError, answers, authority);
        ResponseOptions options = Replies.Ample with
        {
            BytesMax = random.Next(100, 3000),
            AnswersMax = random.Next(0, 45),
            IsCompressed = random.Next(4) > 0,
        };
        byte[] question = DnsMessage.Query("web.consul", "SRV", payload: random.Next(2) == 0 ? null : 4096);
        byte[] bytes = Replies.Bytes(response, question, options, new ReplyWriter((ulong)seed));
        DnsMessage reply = DnsMessage.Parse(bytes);
        Assert.True(
            bytes.Length <= options.BytesMax || reply.Answers.Length <= 1, $"seed {seed}: {bytes.Length} bytes in {options.BytesMax}");
        DnsMessage all = Replies.Write(response, question, Replies.Ample with { IsCompressed = false });
        Assert.Subset(all.Additional.ToHashSet(), reply.Additional.ToHashSet());
        if (!answers.IsShuffled) Assert.Equal(all.Answers[..reply.Answers.Length], reply.Answers);
    }, Seeds / 10);

    private static AnswerSection Section(Random random, int max, bool isShuffled)
    {
        var parts = new List<AnswerPart>();
        for (int i = random.Next(max); i > 0; i--)
        {
            AnswerPart part = random.Next(4) switch
            {
                0 => new AnswerPart(DnsRecords.Address(null, 1, [1, 2, 3, (byte)i])),
                1 => new AnswerPart(DnsRecords.Address(Replies.Name($"other{i}.x"), 1, [1, 2, 3, (byte)i])),
                _ => Replies.Instance(i, random.Next(2) == 0 ? "node.dc1.consul" : "addr.dc1.consul", random.Next(3)),
            };
            if (random.Next(5) == 0) part.Notes.Add(DnsRecords.Text(null, 1, new string('x', random.Next(600))));
            parts.Add(part);
        }

        return new AnswerSection(parts, isShuffled ? int.MaxValue : random.Next(1, 50), isShuffled);
    }

    private static byte[] Damage(Random random)
    {
        byte[] sample = s_samples[random.Next(s_samples.Length)];
        byte[] message = random.Next(8) == 0 ? new byte[random.Next(80)] : [.. sample];
        if (message.Length > 0 && !ReferenceEquals(message, sample) && random.Next(8) == 0) random.NextBytes(message.AsSpan(random.Next(message.Length)));
        for (int changes = random.Next(6); changes > 0 && message.Length > 0; changes--)
            message[random.Next(message.Length)] = (byte)(random.Next(3) == 0 ? 0xc0 | random.Next(64) : random.Next(256));
        // Clear the QR bit so that queries are more common than responses.
        if (message.Length > 2 && random.Next(2) == 0) message[2] &= 0x7f;
        return random.Next(3) == 0 ? message[..random.Next(message.Length + 1)] : message;
    }

    private static void Run(Action<int> test, int seeds = Seeds)
    {
        if (!int.TryParse(Environment.GetEnvironmentVariable("CONSUL_FAST_FUZZ_SECONDS"), out int seconds))
        {
            for (int seed = 0; seed < seeds; seed++) Try(test, seed);
            return;
        }

        for (DateTime end = DateTime.UtcNow.AddSeconds(seconds); DateTime.UtcNow < end;) Try(test, Random.Shared.Next());
    }

    private static void Try(Action<int> test, int seed)
    {
        try
        {
            test(seed);
        }
        catch (Exception ex) when (ex is not Xunit.Sdk.XunitException)
        {
            throw new InvalidOperationException($"seed {seed}", ex);
        }
    }
}
