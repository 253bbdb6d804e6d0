using System.Text;
using Consul.Fast.Net.MsgPack;

namespace Consul.Fast.Daemon.Tests.Rpc;

/// <summary>An RPC recorded from a Consul server, with the bodies as they appeared on the wire.</summary>
/// <param name="File">The capture file that contains the RPC.</param>
/// <param name="Error">The error, or empty if the RPC succeeded.</param>
public sealed record RecordedCall(string File, string Method, string Error, byte[] Request, byte[] Response)
{
    public static IReadOnlyList<RecordedCall> All { get; } = [.. Directory
        .EnumerateFiles(Path.Combine(AppContext.BaseDirectory, "Vectors", "rpc"), "*.hex")
        .Order(StringComparer.Ordinal)
        .SelectMany(Parse)];

    public override string ToString() => $"{Method} in {File}";

    /// <summary>Returns the RPCs of one method in request order.</summary>
    public static RecordedCall[] Create(string method) => [.. All.Where(call => call.Method == method)];

    /// <summary>Parses the capture lines that hold complete values, and matches requests to responses by sequence number.</summary>
    private static IEnumerable<RecordedCall> Parse(string path)
    {
        var requested = new List<(Header Header, byte[] Body)>();
        var responsive = new Dictionary<ulong, (Header Header, byte[] Body)>();
        Header header = default;
        foreach (string line in System.IO.File.ReadAllLines(path))
        {
            string[] words = line.Split(' ');
            if (words[0] != "M") continue;
            byte[] bytes = Convert.FromHexString(words[3]);
            if (words[2].EndsWith("-header", StringComparison.Ordinal)) header = Header.Create(bytes);
            else if (words[1] == "C") requested.Add((header, bytes));
            else responsive[header.Seq] = (header, bytes);
        }

        return requested.Where(call => responsive.ContainsKey(call.Header.Seq)).Select(call => new RecordedCall(
            Path.GetFileName(path),
            call.Header.Method,
            responsive[call.Header.Seq].Header.Error,
            call.Body,
            responsive[call.Header.Seq].Body));
    }

    private readonly record struct Header(ulong Seq, string Method, string Error)
    {
        public static Header Create(byte[] encoded)
        {
            var reader = new MsgPackReader(encoded);
            ulong seq = 0;
            string method = "", error = "";
            for (int i = reader.ReadMapHeader(); i > 0; i--)
            {
                switch (Encoding.ASCII.GetString(reader.ReadKey()))
                {
                    case "Seq":
                        seq = reader.ReadUInt64();
                        break;
                    case "ServiceMethod":
                        method = reader.ReadString();
                        break;
                    default:
                        error = reader.ReadString();
                        break;
                }
            }

            Assert.False(reader.Failed);
            return new Header(seq, method, error);
        }
    }
}
