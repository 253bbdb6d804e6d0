using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Intentions;

/// <summary><c>consul intention match</c></summary>
internal sealed class IntentionMatchCommand : IntentionCommand
{
    private readonly Flag<bool> _source;
    private readonly Flag<bool> _destination;

    public IntentionMatchCommand()
        : base("match")
    {
        _source = Flags.Bool("source", "Match intentions with the given source.");
        _destination = Flags.Bool("destination", "Match intentions with the given destination.");
    }

    public override string Synopsis => "Show intentions that match a source or destination.";

    protected override string Usage => """
        Usage: consul-fast intention match [options] SRC|DST

          Show the list of intentions that would be enforced for a given source
          or destination. The intentions are listed in the order they would be
          evaluated.

              $ consul-fast intention match db
              $ consul-fast intention match -source web
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (arguments is not [var name]) return context.Fail("Error: command requires exactly one argument: src or dst");
        if (_source.Value && _destination.Value) return context.Fail("Error: only one of -source or -destination may be specified");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        QueryText query = new QueryText().Add("by", _source.Value ? "source" : "destination").Add("name", name);
        Reply reply = await client.GetAsync($"{Path}/match", query);
        if (!reply.TryRead(root => root.Items(name).Select(Describe).ToArray(), out string[]? lines, out string error))
            return context.Fail($"Error matching the connection: {error}");
        foreach (string line in lines) context.Out.WriteLine(line);
        return ExitCode.Success;
    }
}
