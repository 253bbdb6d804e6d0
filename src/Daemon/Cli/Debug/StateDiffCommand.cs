using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Cli.Debug;

/// <summary><c>consul debug state-diff</c>: reports the records that differ between two snapshots.</summary>
internal sealed class StateDiffCommand : FlagCommand
{
    private readonly Flag<long> _limit;
    private readonly Flag<bool> _ignoreIndexes;

    public StateDiffCommand()
    {
        _limit = Flags.Int("limit", "Maximum number of differences to show. 0 shows all.", 20);
        _ignoreIndexes = Flags.Bool("ignore-indexes", "Compare only the stored data and ignore Raft indexes.");
    }

    public override string Name => "debug state-diff";

    public override string Synopsis => "Compares two snapshots of the servers' state";

    protected override string Usage => """
        Usage: consul-fast debug state-diff [options] A B

          Compares two snapshots record by record and reports the differences in record
          order. A and B are files from 'consul-fast snapshot save', or server data
          directories, in which case the latest snapshot is used. A stopped Consul
          server's log is replayed onto it. KV values and other secrets are compared
          but not shown.

          Servers in a cluster have identical state at the same index. To compare
          running servers, save a snapshot from each with
          'consul-fast snapshot save -stale'.

          The exit code is 0 if the snapshots match, 1 if they cannot be compared, and 2
          if they differ.
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length != 2) return context.Fail($"Two snapshots are needed (expected 2 arguments, got {arguments.Length})");
        if (_limit.Value < 0) return context.Fail("Invalid limit: it must not be negative");
        var states = new ScratchState[2];
        for (int i = 0; i < states.Length; i++)
        {
            try
            {
                using ReadSnapshot snapshot =
                    await SavedState.OpenAsync(arguments[i], PlatformFiles.GetTemporaryDirectory(arguments[i]), context.Cancellation);
                foreach (string warning in snapshot.Warnings) context.Error.WriteLine($"Warning: {arguments[i]}: {warning}");
                states[i] = ScratchState.Restore(snapshot.State);
            }
            catch (Exception damage) when (damage is InvalidDataException or SnapshotFileException)
            {
                return context.Fail($"Error reading {arguments[i]}: {damage.Message}");
            }
            catch (Exception broken) when (GoErrors.IsFileError(broken))
            {
                return context.Fail($"Error opening snapshot: {GoErrors.File("open", arguments[i], broken)}");
            }
        }

        int limit = _limit.Value is 0 or > int.MaxValue ? int.MaxValue : (int)_limit.Value;
        StateComparison comparison = StateComparison.Compare(states[0], states[1], _ignoreIndexes.Value, limit);
        foreach (StateDifference difference in comparison.Shown)
            context.Out.WriteLine(TerminalText.Escape(Describe(difference, arguments)));
        if (comparison.Count > comparison.Shown.Count) context.Out.WriteLine($"{comparison.Count - comparison.Shown.Count} more");
        if (comparison.Count > 0) return ExitCode.Findings;
        context.Out.WriteLine("The states are the same");
        return ExitCode.Success;
    }

    private static string Describe(StateDifference difference, string[] names) => difference.Kind switch
    {
        DifferenceKind.OnlyInFirst => $"{difference.Record}: only in {names[0]}",
        DifferenceKind.OnlyInSecond => $"{difference.Record}: only in {names[1]}",
        _ when difference.Fields.Count == 0 => $"{difference.Record}: not the same",
        _ => $"{difference.Record}: {string.Join(", ", difference.Fields)}",
    };
}
