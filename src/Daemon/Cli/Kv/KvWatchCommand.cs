using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Kv;

/// <summary><c>consul kv watch</c>: prints the contents of a key or prefix, and then each change.</summary>
internal sealed class KvWatchCommand : KvCommand
{
    private const string NotSupported = "Error! The agent does not support change streams: it runs Consul or an earlier release";

    private static readonly TimeSpan s_backoff = TimeSpan.FromSeconds(1);

    private readonly Flag<bool> _base64;
    private readonly Flag<ulong> _index;
    private readonly Flag<bool> _json;
    private readonly Flag<bool> _recurse;

    public KvWatchCommand()
    {
        _base64 = Flags.Bool("base64", "Base64 encode the values.");
        _index = Flags.UInt("index", "Print the changes after this index, instead of starting with the current contents.");
        _json = Flags.Bool("json", "Print each response of the HTTP API as one line of JSON.");
        _recurse = Flags.Bool("recurse", "Watches every key that starts with the argument.");
    }

    public override string Name => "kv watch";

    public override string Synopsis => "Streams the changes to a key or prefix";

    protected override string Usage => """
        Usage: consul-fast kv watch [options] [KEY_OR_PREFIX]

          Prints the current contents of a key or prefix, and then every change in
          commit order, until interrupted. Each line starts with the Raft index, which
          the changes of a transaction share. After a "resync" line, the lines with the
          same index are the full contents and replace everything printed before.
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 1) is { } error) return context.Fail(error);
        string key = CleanKey(arguments.FirstOrDefault(""));
        if (key.Length == 0 && !_recurse.Value) return context.Fail("Error! Missing KEY argument");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        await using var interrupts = new Interrupts(context.Cancellation);
        try
        {
            return await FollowAsync(client, GetPath(key), context, interrupts.Token);
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            return ExitCode.Success;
        }
    }

    private async Task<int> FollowAsync(ConsulClient client, string path, CommandContext context, CancellationToken cancellation)
    {
        var last = new Page(_index.Value, "", []);
        for (bool isFirst = true; context.IsOutputRead(); isFirst = false)
        {
            // The first request does not wait, so that an agent without change streams is reported immediately.
            QueryText query = new KeyWait(last.Index, isFirst ? TimeSpan.Zero : null).ToQuery().Add("changes")
                .AddIf(_recurse.Value, "recurse").AddIf(Shared.Stale, "stale").AddIf(last.View.Length > 0, "view", last.View);
            Reply reply = await client.GetAsync(path, query, cancellation);
            cancellation.ThrowIfCancellationRequested();
            if (reply.Status == 404 || reply is { Status: 200, Body: [(byte)'[', ..] }) return context.Fail(NotSupported);
            if (!isFirst && reply.Status is 0 or 429 or >= 500)
            {
                context.Error.WriteLine($"Error querying Consul agent, retrying: {reply.Error}");
                await Task.Delay(s_backoff, cancellation);
                continue;
            }

            if (!reply.TryRead(ReadPage, out Page? page, out string error)) return context.Fail($"Error querying Consul agent: {error}");
            if (page.Index == 0) return context.Fail(NotSupported);
            if (isFirst && ChangeView.IsFiltered(page.View)) AclHint.Write(context, reply, "key:read");
            if (page.Lines.Count > 0) Write(page, reply, context);
            last = page;
        }

        return ExitCode.Error;
    }

    private void Write(Page page, Reply reply, CommandContext context)
    {
        if (_json.Value)
        {
            // An agent in development mode indents its responses.
            using JsonDocument body = JsonDocument.Parse(reply.Body);
            using (var json = new Utf8JsonWriter(context.RawOut)) body.WriteTo(json);
            context.Out.WriteLine();
            return;
        }

        foreach (string line in page.Lines) context.Out.WriteLine(line);
    }

    private Page ReadPage(JsonElement root)
    {
        ulong index = root.Number("Index");
        List<string> lines = root.Flag("Resync") ? [Line(index, "resync")] : [];
        lines.AddRange(root.Items("Entries").Select(entry => Line(index, Describe(entry.Text("Key"), entry))));
        foreach (JsonElement commit in root.Items("Commits"))
        {
            lines.AddRange(commit.Items("Changes")
                .Select(change => Line(commit.Number("Index"), Describe(change.Text("Key"), change.Field("Entry")))));
        }

        return new Page(index, root.Text("View"), lines);
    }

    /// <summary>Keys and values are quoted, so that each change is one line whatever they contain.</summary>
    private string Describe(string key, JsonElement entry)
    {
        if (entry.ValueKind != JsonValueKind.Object) return $"delete {TerminalText.Quote(key)}";
        string value = _base64.Value ? entry.Text("Value") : Encoding.UTF8.GetString(entry.Bytes("Value"));
        return $"set {TerminalText.Quote(key)} {TerminalText.Quote(value)}";
    }

    private static string Line(ulong index, string text) => string.Create(CultureInfo.InvariantCulture, $"{index} {text}");

    private sealed record Page(ulong Index, string View, List<string> Lines);
}
