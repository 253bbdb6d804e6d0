using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary><c>consul snapshot inspect</c>: summarizes a snapshot's contents by record type and key prefix.</summary>
internal sealed class SnapshotInspectCommand : FlagCommand
{
    private readonly Flag<string> _format;
    private readonly Flag<long> _kvDepth;
    private readonly Flag<bool> _kvDetails;
    private readonly Flag<string> _kvFilter;

    public SnapshotInspectCommand()
    {
        _format = Flags.String("format", "The report's format: pretty for tables, or json.", "pretty");
        _kvDepth = Flags.Int("kvdepth", "How many leading path segments of a key form its group in -kvdetails.", 2);
        _kvDetails = Flags.Bool("kvdetails", "Adds the count and size of the keys, grouped by prefix.");
        _kvFilter = Flags.String("kvfilter", "Counts only keys with this prefix in -kvdetails.");
    }

    public override string Name => "snapshot inspect";

    public override string Synopsis => "Shows what takes up the space in a snapshot";

    protected override string Usage => """
        Usage: consul-fast snapshot inspect [options] FILE

          Prints a snapshot's ID, size, Raft index and term, and the count and size of
          each type of record. It reads only FILE, and needs no agent.
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Missing FILE argument");
        if (arguments.Length > 1) return context.Fail($"Too many arguments (expected 1, got {arguments.Length})");
        var kv = _kvDetails.Value ? new KvBreakdown((int)Math.Clamp(_kvDepth.Value, 0, int.MaxValue), _kvFilter.Value) : null;
        try
        {
            using ReadSnapshot snapshot =
                await SavedState.OpenAsync(arguments[0], PlatformFiles.GetTemporaryDirectory(arguments[0]), context.Cancellation);
            var statistics = new SnapshotStatistics(snapshot.Meta, kv);
            await statistics.ReadAsync(snapshot.State, context.Cancellation);
            if (_format.Value is not ("pretty" or "json"))
                return context.Fail($"Error outputting enhanced snapshot data: Unknown format: {_format.Value}");
            if (_format.Value == "json") context.WriteJson(SnapshotReport.ToJson(statistics));
            else context.Out.Write(SnapshotReport.Pretty(statistics));
            context.Out.WriteLine();
            return ExitCode.Success;
        }
        catch (InvalidDataException damage)
        {
            return context.Fail($"Error reading snapshot: {damage.Message}");
        }
        catch (Exception broken) when (GoErrors.IsFileError(broken))
        {
            return context.Fail($"Error opening snapshot file: {GoErrors.File("open", arguments[0], broken)}");
        }
    }
}
