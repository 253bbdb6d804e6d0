namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token list</c>, <c>acl policy list</c> and <c>acl role list</c>.</summary>
internal sealed class AclListCommand : AclCommand
{
    public AclListCommand(AclKind kind)
        : base(kind, "list") => AddOutputFlags();

    public override string Synopsis => $"Prints all {Kind.Plural}";

    protected override string Usage => $"""
        Usage: consul-fast acl {Kind.Word} list [options]

          Prints the datacenter's {Kind.Plural}. The token needs acl:read.
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context) => ListAsync(context);
}
