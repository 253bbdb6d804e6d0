namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class CommandDispatcherTests
{
    [Theory]
    [InlineData("", 127)]
    [InlineData("nosuch", 127)]
    [InlineData("-flag x kv", 127)]
    public async Task An_unknown_command_lists_the_commands_on_stderr(string line, int exit)
    {
        CliRun run = await CliRun.Create(Words(line));
        Assert.Equal(exit, run.Exit);
        Assert.StartsWith("Usage: consul-fast [--version] [--help] <command> [<args>]\n\nAvailable commands are:\n", run.Error);
        Assert.Contains("\n\n", run.Error[run.Error.IndexOf("    version", StringComparison.Ordinal)..]);
        Assert.DoesNotContain("list-peers", run.Error);
        Assert.Empty(run.Out);
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("--help")]
    [InlineData("help")]
    public async Task Top_level_help_goes_to_stdout(string line)
    {
        CliRun run = await CliRun.Create(Words(line));
        Assert.Equal(0, run.Exit);
        Assert.StartsWith("Usage: consul-fast [--version]", run.Out);
    }

    [Fact]
    public async Task Top_level_help_lists_each_command_once_and_starts_with_those_for_newcomers()
    {
        string[] listed = [.. (await CliRun.Create(["help"])).Out.Split('\n')
            .Where(static line => line.StartsWith("    ", StringComparison.Ordinal)).Select(static line => line.Trim().Split(' ')[0])];

        Assert.Equal(["agent", "init", "doctor"], listed[..3]);
        Assert.Equal(
            Daemon.Host.CommandList.All().Select(static command => command.Name).Where(static name => !name.Contains(' ')).Order(), listed.Order());
    }

    [Theory]
    [InlineData("kv get -h", "Usage: consul-fast kv get")]
    [InlineData("kv get x -http-addr y -help", "Usage: consul-fast kv get")]
    [InlineData("lock -n 2 -h", "Usage: consul-fast lock")]
    [InlineData("lock -name job -verbose jobs/backup -h", "Usage: consul-fast lock")]
    [InlineData("watch -type key -key a --help", "Usage: consul-fast watch")]
    [InlineData("exec -help uptime", "Usage: consul-fast exec")]
    [InlineData("kv put key -h", "Usage: consul-fast kv put")]
    [InlineData("help init", "Usage: consul-fast init")]
    [InlineData("help kv get", "Usage: consul-fast kv get")]
    [InlineData("-help kv get", "Usage: consul-fast kv get")]
    [InlineData("kv -h get", "Usage: consul-fast kv <subcommand>")]
    [InlineData("operator raft list-peers -h", "Usage: consul-fast operator raft list-peers")]
    public async Task Help_of_a_command_goes_to_stdout(string line, string start)
    {
        CliRun run = await CliRun.Create(Words(line));
        Assert.Equal(0, run.Exit);
        Assert.StartsWith(start, run.Out);
        Assert.False(run.Out.EndsWith("\n\n", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("lock jobs/backup pg_dump -h db")]
    [InlineData("lock -n 2 -verbose -name=job jobs/backup pg_dump --help")]
    [InlineData("lock -- jobs/backup pg_dump -h db")]
    [InlineData("watch -type nodes df -h")]
    [InlineData("exec -shell=false df -h")]
    public async Task Help_flag_of_a_child_does_not_stop_the_command(string line)
    {
        using var agent = new StubAgent { Otherwise = (403, "denied") };
        CliRun run = await agent.Run(Words(line));
        Assert.Equal((1, ""), (run.Exit, run.Out));
        Assert.StartsWith("Error querying Consul agent", run.Error);
    }

    [Theory]
    [InlineData("kv")]
    [InlineData("kv nosuch")]
    public async Task A_group_alone_prints_its_help_and_fails(string line)
    {
        CliRun run = await CliRun.Create(Words(line));
        Assert.Equal(1, run.Exit);
        Assert.Contains("Subcommands:\n    delete      Deletes", run.Error);
    }

    /// <summary>The error is printed last so that it stays visible after a full screen of help text.</summary>
    [Theory]
    [InlineData("membres", "Unknown command: membres (did you mean members?)")]
    [InlineData("service register", "Unknown command: service (did you mean services?)")]
    [InlineData("kv gett x", "Unknown command: kv gett (did you mean kv get?)")]
    [InlineData("operator raft listpeers", "Unknown command: operator raft listpeers (did you mean operator raft list-peers?)")]
    [InlineData("nosuch", "Unknown command: nosuch")]
    [InlineData("reload -htp-addr=x", "flag provided but not defined: -htp-addr (did you mean -http-addr?)")]
    [InlineData("operator raft list-peers -stal", "Failed to parse args: flag provided but not defined: -stal (did you mean -stale?)")]
    [InlineData("agent -data_dir=/x", "==> error parsing flags: flag provided but not defined: -data_dir (did you mean -data-dir?)")]
    [InlineData("agent -datadir=/x", "==> error parsing flags: flag provided but not defined: -datadir (did you mean -data-dir?)")]
    [InlineData("members -status", "flag needs an argument: -status")]
    [InlineData("join 10.0.0.1 -wan", "Flags must come before the arguments, but -wan comes after them")]
    public async Task Typo_is_reported_last_with_a_suggestion(string line, string last)
    {
        CliRun run = await CliRun.Create(Words(line));
        Assert.NotEqual(0, run.Exit);
        Assert.Equal(last, run.Error.TrimEnd('\n').Split('\n')[^1]);
    }

    [Fact]
    public async Task Flags_before_the_command_are_rejected()
    {
        CliRun run = await CliRun.Create("-stale=1", "info");
        Assert.Equal(1, run.Exit);
        Assert.StartsWith("Invalid flags before the subcommand. If these flags are for\n"
            + "the subcommand, please put them after the subcommand.\n\nUsage: consul-fast info", run.Error);
    }

    [Fact]
    public async Task An_unknown_flag_prints_the_flag_usage()
    {
        CliRun run = await CliRun.Create("reload", "-bogus");
        Assert.Equal(1, run.Exit);
        Assert.StartsWith("flag provided but not defined: -bogus\nUsage:\n  -ca-file value\n    \t", run.Error);
    }

    [Fact]
    public async Task Every_command_has_help_that_fits_80_columns()
    {
        foreach (Daemon.Cli.ICommand command in Daemon.Host.CommandList.All())
        {
            CliRun run = await CliRun.Create([.. command.Name.Split(' '), "-h"]);
            Assert.Equal(0, run.Exit);
            Assert.StartsWith($"Usage: consul-fast {command.Name}", run.Out);
            Assert.All(run.Out.Split('\n').Where(line => line.StartsWith("     ", StringComparison.Ordinal)), line => Assert.True(line.Length <= 80, line));
        }
    }

    [Fact]
    public async Task Unhandled_exception_becomes_a_message_and_exit_code()
    {
        Assert.Equal((1, "Error: a bug\n"), await RunAsync([new Broken()], "broken"));
    }

    private static async Task<(int Exit, string Error)> RunAsync(Daemon.Cli.ICommand[] commands, params string[] args)
    {
        using var error = new StringWriter { NewLine = "\n" };
        var context = new Daemon.Cli.CommandContext
        {
            Out = TextWriter.Null,
            RawOut = Stream.Null,
            Error = error,
            In = Stream.Null,
            Environment = static _ => null,
        };
        return (await new Daemon.Cli.CommandDispatcher(commands).RunAsync(args, context), error.ToString());
    }

    private sealed class Broken : Daemon.Cli.ICommand
    {
        public string Name => "broken";

        public string Synopsis => "";

        public string Help => "";

        public Task<int> RunAsync(string[] args, Daemon.Cli.CommandContext context) => throw new InvalidOperationException("a bug");
    }

    private static string[] Words(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
