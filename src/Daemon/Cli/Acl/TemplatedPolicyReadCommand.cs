using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl templated-policy read</c>.</summary>
internal sealed class TemplatedPolicyReadCommand : AclCommand
{
    private readonly Flag<string> _name;

    public TemplatedPolicyReadCommand()
        : base(AclKind.Template, "read")
    {
        _name = Flags.String("name", "Selects the template, such as builtin/dns. Required.");
        AddOutputFlags();
    }

    public override string Synopsis => "Prints one policy template";

    protected override string Usage => """
        Usage: consul-fast acl templated-policy read [options] -name NAME

          Prints a template's description and variables, and with -meta its rules.

              $ consul-fast acl templated-policy read -name builtin/dns
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_name.Value.Length == 0) return Task.FromResult(context.Fail("Must specify the -name parameter"));
        return WithClientAsync(context, async client => Print(
            context, await client.GetAsync($"{Kind.Path}/name/{QueryText.EscapePath(_name.Value)}"),
            $"Error reading templated policy \"{_name.Value}\": "));
    }
}
