using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Text;

namespace Consul.Fast.Tests.Harness;

/// <summary>
/// A DNS message in <c>dig</c> notation. The decoder is strict and independent of the agent's: trailing bytes and forward compression
/// pointers are errors.
/// </summary>
/// <param name="Flags">The names of the flags that are set.</param>
/// <param name="Records">The answer, authority and additional sections, with one string per record.</param>
internal sealed record DnsMessage(int Id, string Code, string Flags, string Question, string[][] Records)
{
    private const int HeaderBytes = 12;

    private static readonly Dictionary<int, string> s_types = new()
    {
        [1] = "A",
        [2] = "NS",
        [5] = "CNAME",
        [6] = "SOA",
        [12] = "PTR",
        [15] = "MX",
        [16] = "TXT",
        [28] = "AAAA",
        [33] = "SRV",
        [41] = "OPT",
        [43] = "DS",
        [251] = "IXFR",
        [252] = "AXFR",
        [255] = "ANY",
    };

    private static readonly string[] s_codes = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"];

    private static readonly (int Bit, string Name)[] s_flags =
        [(0x8000, "qr"), (0x400, "aa"), (0x200, "tc"), (0x100, "rd"), (0x80, "ra"), (0x40, "z"), (0x20, "ad"), (0x10, "cd")];

    public string[] Answers => Records[0];

    public string[] Authority => Records[1];

    public string[] Additional => Records[2];

    /// <summary>The whole message except its ID, one line per record. SOA serials, which are timestamps, appear as <c>SERIAL</c>.</summary>
    public string Text
    {
        get
        {
            var text = new StringBuilder($"{Code} {Flags}\n");
            if (Question.Length > 0) text.Append("? ").Append(Question).Append('\n');
            for (int section = 0; section < Records.Length; section++)
                foreach (string record in Records[section]) text.Append("=@+"[section]).Append(' ').Append(record).Append('\n');
            return text.ToString();
        }
    }

    /// <summary>Encodes a query. Recursion is requested by default, as in <c>dig</c>.</summary>
    /// <param name="payload">The EDNS UDP payload size, or null for no EDNS.</param>
    /// <param name="options">Additional EDNS options, already encoded.</param>
    public static byte[] Query(string name, string type, int id = 0x1234, int? payload = null, byte[]? options = null, int flags = 0x100)
    {
        var message = new List<byte>();
        Number(message, id);
        Number(message, flags);
        foreach (int count in (int[])[1, 0, 0, payload is null ? 0 : 1]) Number(message, count);
        message.AddRange(Name(name));
        Number(message, s_types.FirstOrDefault(pair => pair.Value == type, new(0, "")).Key is > 0 and var known ? known : int.Parse(type[4..]));
        Number(message, 1);
        if (payload is null) return [.. message];
        message.Add(0);
        foreach (int number in (int[])[41, payload.Value, 0, 0, options?.Length ?? 0]) Number(message, number);
        message.AddRange(options ?? []);
        return [.. message];
    }

    public static byte[] Name(string name)
    {
        var bytes = new List<byte>();
        foreach (string label in name.TrimEnd('.').Split('.', StringSplitOptions.RemoveEmptyEntries))
        {
            byte[] letters = Encoding.UTF8.GetBytes(label);
            bytes.Add((byte)letters.Length);
            bytes.AddRange(letters);
        }

        bytes.Add(0);
        return [.. bytes];
    }

    /// <exception cref="InvalidDataException">The message is malformed.</exception>
    public static DnsMessage Parse(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderBytes) throw new InvalidDataException("no header");
        int flags = Number(message, 2);
        string question = "";
        int at = HeaderBytes;
        for (int count = Number(message, 4); count > 0; count--)
        {
            string name = ReadName(message, ref at);
            question += $"{name} IN {GetType(Number(message, at))}";
            at += 4;
        }

        string[][] records = new string[3][];
        for (int section = 0; section < records.Length; section++)
        {
            records[section] = new string[Number(message, 6 + (2 * section))];
            for (int i = 0; i < records[section].Length; i++) records[section][i] = ReadRecord(message, ref at);
        }

        if (at != message.Length) throw new InvalidDataException($"{message.Length - at} bytes are left over");
        IEnumerable<string> set = s_flags.Where(flag => (flags & flag.Bit) != 0).Select(flag => flag.Name);
        return new DnsMessage(Number(message, 0), s_codes[flags & 15], string.Join(' ', set), question, records);
    }

    private static string ReadRecord(ReadOnlySpan<byte> message, ref int at)
    {
        string owner = ReadName(message, ref at);
        int type = Number(message, at), type2 = Number(message, at + 2), length = Number(message, at + 8);
        uint ttl = BinaryPrimitives.ReadUInt32BigEndian(message[(at + 4)..]);
        at += 10;
        int end = at + length;
        ReadOnlySpan<byte> data = message[at..end];
        if (GetType(type) == "OPT")
        {
            at = end;
            return $"{owner} OPT {type2} {ttl} {Convert.ToHexStringLower(data)}";
        }

        if (type2 != 1) throw new InvalidDataException($"class {type2}");
        string text = $"{owner} {ttl} IN {GetType(type)} {ReadData(message, GetType(type), data, ref at)}";
        if (at != end) throw new InvalidDataException($"{text}: its length is wrong");
        return text;
    }

    private static string ReadData(ReadOnlySpan<byte> message, string type, ReadOnlySpan<byte> data, ref int at)
    {
        switch (type)
        {
            case "A" or "AAAA":
                at += data.Length;
                return new IPAddress(data).ToString();
            case "CNAME" or "NS" or "PTR":
                return ReadName(message, ref at);
            case "SRV":
                at += 6;
                return $"{Number(data, 0)} {Number(data, 2)} {Number(data, 4)} {ReadName(message, ref at)}";
            case "SOA":
                string names = $"{ReadName(message, ref at)} {ReadName(message, ref at)}";
                uint serial = BinaryPrimitives.ReadUInt32BigEndian(message[at..]);
                long age = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - serial;
                string times = string.Join(' ', data[^16..].ToArray().Chunk(4).Select(static t => BinaryPrimitives.ReadUInt32BigEndian(t)));
                at += 20;
                return $"{names} {(age is > -5 and < 60 ? "SERIAL" : serial)} {times}";
            case "TXT":
                at += data.Length;
                var text = new StringBuilder();
                for (; data.Length > 0; data = data[(data[0] + 1)..])
                    text.Append(CultureInfo.InvariantCulture, $" \"{Encoding.UTF8.GetString(data.Slice(1, data[0]))}\"");
                return text.ToString()[1..];
            default:
                at += data.Length;
                return Convert.ToHexStringLower(data);
        }
    }

    private static string ReadName(ReadOnlySpan<byte> message, ref int at)
    {
        var text = new StringBuilder();
        int next = at;
        bool isAhead = true;
        while (message[next] != 0)
        {
            int label = message[next];
            if (label < 64)
            {
                text.Append(Encoding.UTF8.GetString(message.Slice(next + 1, label))).Append('.');
                next += label + 1;
                if (isAhead) at = next;
                continue;
            }

            int to = Number(message, next) & 0x3fff;
            if (label < 192 || to >= next) throw new InvalidDataException($"a pointer from {next} to {to}");
            if (isAhead) at = next + 1;
            isAhead = false;
            next = to;
        }

        at++;
        return text.Length == 0 ? "." : text.ToString();
    }

    private static string GetType(int type) => s_types.TryGetValue(type, out string? name) ? name : $"TYPE{type}";

    private static int Number(ReadOnlySpan<byte> bytes, int at) => BinaryPrimitives.ReadUInt16BigEndian(bytes[at..]);

    private static void Number(List<byte> bytes, int number)
    {
        bytes.Add((byte)(number >> 8));
        bytes.Add((byte)number);
    }
}
