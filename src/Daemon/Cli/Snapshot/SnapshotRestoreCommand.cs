using System.Text;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Snapshot;

/// <summary><c>consul snapshot restore</c>: replaces the servers' state with a snapshot.</summary>
internal sealed class SnapshotRestoreCommand() : ClientCommand(ClientFlagSets.Server)
{
    private const string TokenHint = "Restoring requires a token that has acl:write in the running cluster, not in the snapshot. "
        + "Pass it with -token or CONSUL_HTTP_TOKEN.";

    private const string FileHint = "Nothing was restored. Check the file with \"snapshot verify\". "
        + "It must be an archive, as \"snapshot save\" writes it, not a state file from a data directory.";

    private static readonly TimeSpan s_authorizeTimeout = TimeSpan.FromSeconds(10);

    public override string Name => "snapshot restore";

    public override string Synopsis => "Replaces a datacenter's state with a snapshot";

    protected override string Usage => """
        Usage: consul-fast snapshot restore [options] FILE

          Uploads FILE to the leader, which replaces the whole replicated state with it,
          including the ACL tokens. Every write since the snapshot is lost, so save the
          present state first if you might need it.

          The token needs acl:write in the running cluster, not in the snapshot.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments.Length == 0) return context.Fail("Missing FILE argument");
        if (TooMany(arguments, 1) is { } problem) return context.Fail(problem);
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        try
        {
            await using FileStream archive = File.OpenRead(arguments[0]);
            using var body = new StreamContent(archive);
            Reply reply = await context.ShowAsync(
                client.PutAsync("/v1/snapshot", new QueryText().AddIf(Shared.Stale, "stale"), body), () => GetStatus(archive));
            if (reply.Error is { } error)
                return context.Fail($"Error restoring snapshot: {await ExplainAsync(client, reply.Status, error)}");
            foreach (string skipped in Encoding.UTF8.GetString(reply.Body).Split('\n', StringSplitOptions.RemoveEmptyEntries))
                context.Error.WriteLine($"Warning: {skipped}");
        }
        catch (Exception broken) when (GoErrors.IsFileError(broken))
        {
            return context.Fail($"Error opening snapshot file: {GoErrors.File("open", arguments[0], broken)}");
        }

        context.Out.WriteLine("Restored snapshot");
        return ExitCode.Success;
    }

    /// <summary>Returns the error, followed by its fix if one is known.</summary>
    private static async Task<string> ExplainAsync(ConsulClient client, int status, string error)
    {
        // An agent closes the connection a few seconds after it has denied a request, so a long upload never receives the denial.
        if (status == 0 && await IsDeniedAsync(client)) return $"{RpcErrors.PermissionDenied} ({error})\n{TokenHint}";
        if (RpcErrors.IsAclDenied(error)) return $"{error}\n{TokenHint}";
        return IsUnreadableSnapshot(error) ? $"{error}\n{FileHint}" : error;
    }

    private static async Task<bool> IsDeniedAsync(ConsulClient client)
    {
        using var timeout = new CancellationTokenSource(s_authorizeTimeout);
        using var body = new StringContent("""[{"Resource":"acl","Access":"write"}]""");
        try
        {
            Reply reply = await client.SendAsync(HttpMethod.Post, "/v1/internal/acl/authorize", null, body, timeout.Token);
            return reply.TryRead(
                static root => root.Items().Select(static each => each.Flag("Allow")).ToArray(), out bool[]? allowed, out _)
                ? allowed is [false] : reply.Status == 403;
        }
        catch (OperationCanceledException)
        {
            // The agent is unresponsive, which the original error already shows.
            return false;
        }
    }

    private static bool IsUnreadableSnapshot(string error) =>
        error.Contains("failed to decompress snapshot", StringComparison.Ordinal)
        || error.Contains("failed to read snapshot file", StringComparison.Ordinal);

    private static string GetStatus(FileStream archive)
    {
        try
        {
            return archive.CanSeek && archive.Position < archive.Length
                ? $"Sending: {StatusLine.Megabytes(archive.Position)} of {StatusLine.Megabytes(archive.Length)}" : "Restoring";
        }
        catch (ObjectDisposedException)
        {
            // The request has just completed and closed the file.
            return "Restoring";
        }
    }
}
