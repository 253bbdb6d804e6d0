using Consul.Fast.Daemon.Dns.Wire;

namespace Consul.Fast.Daemon.Tests.Dns.Wire;

/// <summary>Builds DNS records and responses for tests.</summary>
internal static class Replies
{
    /// <summary>Response options with no effective size limit, and with compression and the TC flag enabled.</summary>
    public static ResponseOptions Ample => new(65_000, int.MaxValue, IsRecursive: false, IsCompressed: true, MarksTruncated: true, Now());

    public static uint Now() => (uint)DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    public static byte[] Name(string name) => DnsName.Parse(name)!;

    /// <summary>Returns the records of one service instance as they appear in an SRV response.</summary>
    public static AnswerPart Instance(int number, string target = "node.dc1.consul", int notes = 1)
    {
        byte[] name = Name($"n{number}.{target}");
        var part = new AnswerPart(DnsRecords.Service(null, 5, 1, (ushort)(8000 + number), name));
        part.Glue.Add(DnsRecords.Address(name, 5, [10, 0, (byte)(number >> 8), (byte)number]));
        for (int i = 0; i < notes; i++) part.Notes.Add(DnsRecords.Text(Name($"n{number}.node.dc1.consul"), 5, $"key{i}=value"));
        return part;
    }

    public static EncodedResponse Instances(int count, bool isShuffled = false, int max = int.MaxValue) => new(
        ResponseCode.NoError,
        new AnswerSection([.. Enumerable.Range(0, count).Select(static i => Instance(i))], max, isShuffled),
        AnswerSection.Empty);

    public static DnsMessage Write(EncodedResponse response, byte[] question, ResponseOptions options, ReplyWriter? writer = null) =>
        DnsMessage.Parse(Bytes(response, question, options, writer));

    public static byte[] Bytes(EncodedResponse response, byte[] question, ResponseOptions options, ReplyWriter? writer = null)
    {
        Assert.Equal(QueryStatus.Valid, DnsQuery.TryRead(question, out DnsQuery query));
        byte[] target = new byte[65_536];
        int length = (writer ?? new ReplyWriter(1)).Write(response, query, options, target);
        Assert.True(length > 0);
        Assert.False(target.AsSpan(length).ContainsAnyExcept((byte)0));
        return target[..length];
    }
}
