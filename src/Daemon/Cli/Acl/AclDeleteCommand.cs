using Consul.Fast.Daemon.Config.Flags;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token delete</c>, <c>acl policy delete</c> and <c>acl role delete</c>.</summary>
internal sealed class AclDeleteCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string>? _name;
    private readonly Flag<string>? _accessor;

    public AclDeleteCommand(AclKind kind)
        : base(kind, "delete")
    {
        _id = Flags.String("id", $"Selects the {kind.Word} by its ID, or by an unambiguous start of it.");
        if (kind == AclKind.Token) _accessor = Flags.String("accessor-id", "Alias for -id");
        else _name = Flags.String("name", $"Selects the {kind.Word} by its name.");
    }

    public override string Synopsis => $"Removes one {Kind.Word}";

    protected override string Usage => $"""
        Usage: consul-fast acl {Kind.Word} delete [options]

          Deletes an ACL {Kind.Word}.

              $ consul-fast acl {Kind.Word} delete -id 7c1e
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string id = _id.Value.Length > 0 ? _id.Value : _accessor?.Value ?? "";
        string name = _name?.Value ?? "";
        if (id.Length == 0 && name.Length == 0)
        {
            string missing = _name is null ? "the -id parameter"
                : Kind == AclKind.Role ? "the -id or -name parameters" : "either the -id or -name parameters";
            return Task.FromResult(context.Fail($"Must specify {missing}"));
        }

        return WithIdAsync(context, id, name, (client, found) => DeleteAsync(context, client, found));
    }
}
