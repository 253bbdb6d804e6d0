using System.Globalization;

namespace Consul.Fast.Daemon.Outbound;

/// <summary>Named TCP ports: the well-known ones, plus those in <c>/etc/services</c>.</summary>
internal static class ServicePorts
{
    private const string File = "/etc/services";

    private static readonly Lazy<Dictionary<string, int>> Known = new(Read);

    public static bool TryFind(string name, out int port) => Known.Value.TryGetValue(name, out port);

    private static Dictionary<string, int> Read()
    {
        var ports = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase)
        {
            ["domain"] = 53,
            ["ftp"] = 21,
            ["ftps"] = 990,
            ["http"] = 80,
            ["https"] = 443,
            ["imap2"] = 143,
            ["imaps"] = 993,
            ["pop3"] = 110,
            ["pop3s"] = 995,
            ["smtp"] = 25,
            ["ssh"] = 22,
            ["telnet"] = 23,
        };
        try
        {
            foreach (string line in System.IO.File.ReadLines(File)) Add(ports, line);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // Minimal hosts have no services file.
        }

        return ports;
    }

    /// <summary>Parses a line of the form <c>name port/protocol aliases</c>; <c>#</c> starts a comment.</summary>
    private static void Add(Dictionary<string, int> ports, string line)
    {
        int comment = line.IndexOf('#', StringComparison.Ordinal);
        string[] words = (comment < 0 ? line : line[..comment]).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (words.Length < 2 || !words[1].EndsWith("/tcp", StringComparison.Ordinal)) return;
        if (!ushort.TryParse(words[1][..^4], NumberStyles.None, CultureInfo.InvariantCulture, out ushort port)) return;
        ports[words[0]] = port;
        foreach (string alias in words.AsSpan(2)) ports[alias] = port;
    }
}
