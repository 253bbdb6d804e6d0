using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Consul.Fast.Daemon.Agent.Execution;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Cli.Kv;
using Consul.Fast.Net.GoCompat;

namespace Consul.Fast.Daemon.Cli.Execution;

/// <summary>The sender's side of a remote execution: the KV entries under its session's prefix.</summary>
internal sealed class SentExecution(
    ConsulClient client, HeldSession session, string prefix, CommandContext context, Progress progress) : IAsyncDisposable
{
    private const string AcknowledgementSuffix = "/" + ExecutionKeys.Acknowledgement;
    private const string ExitSuffix = "/" + ExecutionKeys.Exit;

    private readonly KeyClient _keys = new(client);
    private readonly string _folder = GoPath.Join(prefix, session.Id);

    public async Task UploadAsync(ExecutionJob job)
    {
        const string doing = "Failed to create job file: ";
        string key = GoPath.Join(_folder, ExecutionKeys.Job);
        if (!await _keys.AcquireAsync(key, job.Encode(), 0, session.Id, doing))
            throw new CallFailedException($"{doing}failed to acquire key {key}");
        progress.Report("Uploaded remote execution spec");
    }

    public async Task FireAsync(EventFilters filters)
    {
        using var order = new ByteArrayContent(new ExecutionEvent(prefix, session.Id).Encode());
        Reply reply = await client.PutAsync("/v1/event/fire/" + ExecutionEvent.EventName, filters.ToQuery(), order);
        if (!reply.TryRead(static fired => fired.Text("ID"), out string? id, out string error))
            throw new CallFailedException($"Failed to fire event: {error}");
        progress.Report($"Fired remote execution event: {id}");
    }

    /// <summary>Writes the agents' updates to the channel. Completes the channel on cancellation or error.</summary>
    /// <param name="wait">The wait time of each blocking query.</param>
    public async Task ReadAsync(TimeSpan wait, ChannelWriter<ExecutionUpdate> update, CancellationToken stop)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        string folder = _folder + "/";
        ulong index = 0;
        try
        {
            while (true)
            {
                (string[] keys, index) = await _keys.KeysAsync(folder, new KeyWait(index, wait), "Failed to read results: ", stop);
                // Process exit codes last. They are written after all output, but their keys sort before it.
                foreach (string key in keys.Where(seen.Add).OrderBy(static key => GetNode(key, ExitSuffix) is not null))
                {
                    if (await TryReadAsync(key, key[folder.Length..], stop) is { } found) update.TryWrite(found);
                }
            }
        }
        catch (Exception ex) when (ex is CallFailedException or OperationCanceledException)
        {
            update.Complete(ex);
        }
    }

    /// <summary>Destroys the session, so that agents write no more output, and deletes the keys.</summary>
    public async ValueTask DisposeAsync()
    {
        // Destroy the session first to prevent further writes.
        await session.DisposeAsync();
        try
        {
            await _keys.DeleteTreeAsync(_folder, "");
        }
        catch (CallFailedException)
        {
            // The keys are deleted along with the session anyway.
        }
    }

    private async Task<ExecutionUpdate?> TryReadAsync(string key, string name, CancellationToken stop)
    {
        try
        {
            return await ReadAsync(key, name, stop);
        }
        catch (CallFailedException ex)
        {
            context.Error.WriteLine(ex.Message);
            return null;
        }
    }

    private async Task<ExecutionUpdate?> ReadAsync(string key, string name, CancellationToken stop)
    {
        if (name == ExecutionKeys.Job) return null;
        if (GetNode(name, AcknowledgementSuffix) is { } starting) return new ExecutionUpdate(starting, ExecutionStep.Acknowledged);
        string? ended = GetNode(name, ExitSuffix);
        int output = name.LastIndexOf($"/{ExecutionKeys.Output}/", StringComparison.Ordinal);
        if (ended is null && output < 0) throw new CallFailedException($"Unknown key '{name}', ignoring.");
        (KvPair? pair, _) = await _keys.GetAsync(key, default, $"Failed to read key '{key}': ", stop);
        if (pair is null) throw new CallFailedException($"Failed to read key '{key}': it is gone");
        if (ended is null)
        {
            return pair.Value.Length == 0
                ? new ExecutionUpdate(name[..output], ExecutionStep.Running)
                : new ExecutionUpdate(name[..output], ExecutionStep.Output, pair.Value, 0);
        }

        string code = Encoding.UTF8.GetString(pair.Value);
        return int.TryParse(code, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
            ? new ExecutionUpdate(ended, ExecutionStep.Ended, [], number)
            : throw new CallFailedException($"Failed to parse exit code '{code}' of {ended}");
    }

    private static string? GetNode(string name, string suffix) =>
        name.EndsWith(suffix, StringComparison.Ordinal) ? name[..^suffix.Length] : null;
}
