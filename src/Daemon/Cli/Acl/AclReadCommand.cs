using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl policy read</c> and <c>acl role read</c>.</summary>
internal sealed class AclReadCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string> _name;

    public AclReadCommand(AclKind kind)
        : base(kind, "read")
    {
        _id = Flags.String("id", $"Selects the {kind.Word} by its ID, or by an unambiguous start of it.");
        _name = Flags.String("name", $"Selects the {kind.Word} by its name.");
        AddOutputFlags();
    }

    public override string Synopsis => $"Prints one {Kind.Word}";

    protected override string Usage => $"""
        Usage: consul-fast acl {Kind.Word} read [options]

          Prints the {Kind.Word} specified by -id or -name.

              $ consul-fast acl {Kind.Word} read -id 7c1e
              $ consul-fast acl {Kind.Word} read -name NAME
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        if (_id.Value.Length == 0 && _name.Value.Length == 0)
            return Task.FromResult(context.Fail("Must specify either the -id or -name parameters"));
        if (_id.Value.Length == 0 && Kind == AclKind.Role)
        {
            string path = $"{Kind.Path}/name/{QueryText.EscapePath(_name.Value)}";
            return WithClientAsync(context, async client => PrintRead(context, await client.GetAsync(path), "name", _name.Value));
        }

        return WithIdAsync(
            context, _id.Value, _name.Value, async (client, id) => PrintRead(context, await client.GetAsync(Kind.GetPath(id)), "ID", id));
    }
}
