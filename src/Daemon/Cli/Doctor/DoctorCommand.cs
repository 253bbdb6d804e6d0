using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary><c>consul doctor</c>: diagnoses cluster problems and suggests commands to fix them.</summary>
internal sealed class DoctorCommand : ClientCommand
{
    private readonly Flag<string> _format;

    public DoctorCommand()
        : base(ClientFlagSets.Server) => _format = Flags.String("format", "Output format {pretty|json}.", "pretty");

    public override string Name => "doctor";

    public override string Synopsis => "Find out what is wrong with a cluster";

    protected override string Usage => """
        Usage: consul doctor [options]

          Looks at a running cluster through one of its agents: the quorum and who is
          missing, disks, clocks, certificates, gossip keys, versions, services that
          stay although nothing serves them, what the catalog refuses of this agent, and
          its settings that have no effect. Each finding comes with the command that mends
          it, where there is one.

          The exit code is 0 when all is well, 2 when something was found, and 1 when
          nothing was found but not everything could be looked at.

              $ consul doctor
              $ consul doctor -http-addr=10.0.0.1:8500 -format=json
        """;

    protected override async Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (TooMany(arguments, 0) is { } tooMany) return context.Fail(tooMany);
        if (_format.Value is not ("pretty" or "json")) return context.Fail($"Unknown format: {_format.Value}");
        using ConsulClient? client = Connect(context);
        if (client is null) return ExitCode.Error;
        var diagnosis = new Diagnosis();
        Reply leader = await client.GetAsync("/v1/status/leader");
        if (leader.Status == 0)
        {
            diagnosis.CannotSee("everything", $"no agent answers: {leader.Error}");
        }
        else
        {
            await ServerExamination.RunAsync(client, diagnosis);
            await AgentExamination.RunAsync(client, diagnosis);
            await KeyringExamination.RunAsync(client, diagnosis);
            await ServiceExamination.RunAsync(client, diagnosis);
        }

        context.Out.WriteLine(_format.Value == "json" ? diagnosis.ToJson() : diagnosis.ToText());
        return diagnosis.Exit;
    }
}
