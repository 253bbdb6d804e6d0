using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Http;

namespace Consul.Fast.Daemon.Cli.Bench;

/// <summary>Reads <c>-path</c>, whose query parameters are merged with those from the flags. Writes nothing.</summary>
internal sealed class PathWorkload(BenchTarget target, BenchData data) : RequestWorkload(target, data)
{
    public override string Title => $"reading {LogUrl.Redact(Flags.Path)}";

    protected override string[] Resources => [];

    protected override BenchExchange CreateExchange(int connection)
    {
        var query = new QueryText();
        string[] parts = Flags.Path.Split('?', 2);
        foreach (string pair in parts.Length < 2 ? [] : parts[1].Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = pair.Split('=', 2);
            query.Add(Uri.UnescapeDataString(words[0]), words.Length < 2 ? "" : Uri.UnescapeDataString(words[1]));
        }

        BenchExchange read = Repeat(connection, Target.EncodeRead(parts[0], query));
        string redacted = LogUrl.Redact(Flags.Path);
        if (redacted == Flags.Path) return read;
        return async cancellation => await read(cancellation) is { } rejection ? LogUrl.RedactError(rejection, Flags.Path, redacted) : null;
    }
}
