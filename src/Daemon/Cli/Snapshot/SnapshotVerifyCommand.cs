using System.Globalization;
using Consul.Fast.Consensus;
using Consul.Fast.Daemon.Compatibility;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Inspection;
using Consul.Fast.Storage.Snapshots;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary><c>consul snapshot verify</c>: verifies a snapshot by restoring it into a temporary state store.</summary>
internal sealed class SnapshotVerifyCommand : FlagCommand
{
    /// <summary>The maximum number of inconsistencies printed. A corrupt snapshot can repeat the same one for every key.</summary>
    private const int ShownErrorsMax = 20;

    public override string Name => "snapshot verify";

    public override string Synopsis => "Verifies that a snapshot can be restored";

    protected override string Usage => """
        Usage: consul-fast snapshot verify [options] FILE

          Restores a snapshot into memory, as a server would, and reports its contents
          and any problems. No agent is contacted and no data is changed. Snapshots from
          Consul servers are supported. FILE may also be a server's data directory, in
          which case the latest snapshot is used. A stopped Consul server's log is
          replayed onto it, as in an import.

          For a snapshot from Consul, it also names the features that will stop working.

          The exit code is 0 if the snapshot is intact, 1 if it cannot be restored or
          its CA could not sign certificates, and 2 if it can be restored but some data
          would be missing, incorrect or without effect.
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Missing FILE argument");
        if (arguments.Length > 1) return context.Fail($"Too many arguments (expected 1, got {arguments.Length})");
        try
        {
            using ReadSnapshot snapshot =
                await SavedState.OpenAsync(arguments[0], PlatformFiles.GetTemporaryDirectory(arguments[0]), context.Cancellation);
            var compatibility = new SnapshotCompatibility();
            bool isClean = Report(snapshot, ScratchState.Restore(snapshot.State, compatibility.Observe), compatibility, context.Out);
            if (compatibility.Error is { } error) return context.Fail($"Error verifying snapshot: {error}");
            context.Out.WriteLine(isClean
                ? "The snapshot is intact and can be restored"
                : "The snapshot can be restored, but the restored state will differ from the original");
            return isClean ? ExitCode.Success : ExitCode.Findings;
        }
        catch (Exception damage) when (damage is InvalidDataException or SnapshotFileException)
        {
            return context.Fail($"Error verifying snapshot: {damage.Message}");
        }
        catch (Exception broken) when (GoErrors.IsFileError(broken))
        {
            return context.Fail($"Error opening snapshot file: {GoErrors.File("open", arguments[0], broken)}");
        }
    }

    /// <returns>Whether there are no warnings.</returns>
    private static bool Report(ReadSnapshot snapshot, ScratchState state, SnapshotCompatibility compatibility, TextWriter output)
    {
        SnapshotMeta meta = snapshot.Meta;
        output.WriteLine(SnapshotReport.Block([
            ["ID", meta.Id], ["Size", Text(meta.Size)], ["Index", Text(meta.Index)], ["Term", Text(meta.Term)],
        ]));
        output.WriteLine();
        KeyValuePair<string, int>[] counts = [.. state.Count()];
        if (counts.Length > 0)
        {
            output.WriteLine(SnapshotReport.Block([.. counts.Select(static count => new[] { count.Key, Text(count.Value) })]));
            output.WriteLine();
        }

        if (state.Level is { Level: > 0 } feature) output.WriteLine($"The snapshot has state level {feature.Level}: {feature.Name}");
        foreach (string note in snapshot.Notes.Concat(compatibility.Notes)) output.WriteLine($"Note: {note}");
        IReadOnlyList<string> errors = state.FindErrors(meta.Index);
        string[] warnings = [.. snapshot.Warnings.Union(state.Warnings), .. compatibility.Warnings, .. errors.Take(ShownErrorsMax)];
        foreach (string warning in warnings) output.WriteLine($"Warning: {warning}");
        if (errors.Count > ShownErrorsMax) output.WriteLine($"Warning: {errors.Count - ShownErrorsMax} more warnings are not shown");
        return warnings.Length == 0;
    }

    private static string Text<T>(T number)
        where T : IFormattable => number.ToString(null, CultureInfo.InvariantCulture);
}
