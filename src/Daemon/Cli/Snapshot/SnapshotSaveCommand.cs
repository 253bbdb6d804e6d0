using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Net;
using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.Platform;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Snapshots;
using Consul.Fast.Storage.State.Downgrade;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary>
/// <c>consul snapshot save</c>: writes the snapshot to a temporary file next to the target, verifies it, and then renames it.
/// </summary>
internal sealed class SnapshotSaveCommand : ClientCommand
{
    private static readonly string[] s_facts = ["version", "dc", "node", "status"];

    private readonly Flag<string> _appendFilename;
    private readonly Flag<long> _level;

    public SnapshotSaveCommand()
        : base(ClientFlagSets.Server)
    {
        _appendFilename = Flags.String("append-filename",
            "Inserts facts about the agent before FILE's extension: any of version, dc, node and status (leader or follower), "
            + "separated by commas.");
        _level = Flags.Int(
            "level",
            "The highest state level to save. With 0, Consul 1.10 can restore the snapshot, and what is left out is printed.",
            StateFeature.SupportedLevel);
    }

    public override string Name => "snapshot save";

    public override string Synopsis => "Backs up a datacenter's state to a file";

    protected override string Usage => """
        Usage: consul-fast snapshot save [options] FILE

          Downloads the whole replicated state as of one Raft index. FILE is replaced
          only after the download has passed verification. It contains tokens and
          private keys, so only its owner can read it.

          The token needs acl:write. The snapshot comes from the leader. With -stale,
          any server can provide it, even without a leader, but it may lack the latest
          writes.
        """;

    protected override bool UsesCryptography => true;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Missing FILE argument");
        if (TooMany(arguments, 1) is { } error) return context.Fail(error);
        if (_level.Value is < 0 or > StateFeature.SupportedLevel)
            return context.Fail($"Invalid -level {_level.Value}: it must be between 0 and {StateFeature.SupportedLevel}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        string[] facts = _appendFilename.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (facts.FirstOrDefault(static fact => !s_facts.Contains(fact)) is { } unknown)
            return context.Fail($"Invalid -append-filename {unknown}: it may have {string.Join(", ", s_facts)}");
        string file = arguments[0];
        if (facts.Length > 0)
        {
            Reply self = await client.GetAsync("/v1/agent/self");
            if (!self.TryRead(root => NameWith(file, facts, root), out string? named, out string unread))
                return context.Fail($"Error connecting to Consul agent: {unread}");
            file = named;
        }

        string unverified = file + ".unverified";
        string temporary = $"{unverified}.tmp{Random.Shared.Next(100_000_000, 1_000_000_000)}";
        ulong index = 0;
        List<string> warnings = [];
        try
        {
            Task<Reply> saving = client.StreamAsync("/v1/snapshot", new QueryText().AddIf(Shared.Stale, "stale"), async response =>
            {
                index = IndexOf(response);
                await WriteAsync(temporary, output => response.Content.CopyToAsync(output, context.Cancellation));
                File.Move(temporary, unverified, overwrite: true);
            });
            Reply reply = await context.ShowAsync(saving, () => GetStatus(temporary));
            if (reply.Error is not null) return context.Fail($"Error saving snapshot: {reply.Error}");
            string? damage = await context.ShowAsync(
                VerifyAsync(unverified, temporary, warnings, context.Cancellation), static () => "Verifying");
            if (damage is not null) return context.Fail(damage);
            File.Move(unverified, file, overwrite: true);
        }
        catch (Exception broken) when (GoErrors.IsFileError(broken))
        {
            string operation = File.Exists(temporary) ? "write" : "open";
            return context.Fail($"Error writing unverified snapshot file: {GoErrors.File(operation, temporary, broken)}");
        }
        finally
        {
            Remove(temporary);
            Remove(unverified);
        }

        return Finish(file, index, warnings, context);
    }

    private static int Finish(string file, ulong index, List<string> warnings, CommandContext context)
    {
        try
        {
            DiskSync.SyncParentDirectory(file);
        }
        catch (IOException error)
        {
            return context.Fail($"Error saving snapshot: {file} may not survive a power failure: {error.Message}");
        }

        foreach (string warning in warnings) context.Error.WriteLine($"Warning: {warning}");
        context.Out.WriteLine($"Saved and verified snapshot to index {index}");
        return ExitCode.Success;
    }

    private static string GetStatus(string path) => new FileInfo(path) is { Exists: true } file
        ? $"Saving: {StatusLine.Megabytes(file.Length)}" : "Waiting for the server's snapshot";

    /// <summary>Inserts the -append-filename values before the file extension, in a fixed order.</summary>
    private static string NameWith(string file, string[] facts, JsonElement self)
    {
        JsonElement config = self.Field("Config");
        string extension = Path.GetExtension(file);
        string status = self.Field("Stats").Field("consul").Text("leader") == "true" ? "leader" : "follower";
        string[] values = [config.Text("Version"), config.Text("Datacenter"), config.Text("NodeName"), status];
        IEnumerable<string> added = s_facts.Zip(values).Where(pair => facts.Contains(pair.First)).Select(static pair => $"-{pair.Second}");
        return $"{file[..^extension.Length]}{string.Concat(added)}{extension}";
    }

    /// <summary>Deletes a leftover temporary file, ignoring errors.</summary>
    private static void Remove(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception broken) when (GoErrors.IsFileError(broken))
        {
            // The original error has already been reported.
        }
    }

    private static ulong IndexOf(HttpResponseMessage response) =>
        response.Headers.TryGetValues("X-Consul-Index", out IEnumerable<string>? values)
        && ulong.TryParse(values.First(), NumberStyles.None, CultureInfo.InvariantCulture, out ulong index) ? index : 0;

    private static async Task WriteAsync(string path, Func<Stream, Task> write)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write }.WithMode(PlatformFiles.PrivateFile);
        await using var output = new FileStream(path, options);
        await write(output);
        DiskSync.SyncFile(output);
    }

    /// <summary>Verifies an archive, and replaces it with a converted one if <c>-level</c> requires that.</summary>
    /// <param name="warnings">Receives what the conversion leaves out.</param>
    /// <returns>The error, or null.</returns>
    private async Task<string?> VerifyAsync(string path, string temporary, List<string> warnings, CancellationToken cancellation)
    {
        await using FileStream input = File.OpenRead(path);
        try
        {
            using ReadSnapshot snapshot = await SnapshotArchive.ReadAsync(input, PlatformFiles.GetTemporaryDirectory(path), cancellation);
            if (_level.Value == StateFeature.SupportedLevel) return null;
            await WriteAsync(temporary, async output =>
                warnings.AddRange(await DowngradedArchive.WriteAsync(output, snapshot, (int)_level.Value, cancellation)));
            File.Move(temporary, path, overwrite: true);
            return null;
        }
        catch (InvalidDataException damage)
        {
            return $"Error verifying snapshot file: {damage.Message}";
        }
    }
}
