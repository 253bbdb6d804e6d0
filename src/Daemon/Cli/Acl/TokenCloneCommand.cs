using Consul.Fast.Daemon.Config.Flags;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary><c>consul acl token clone</c>.</summary>
internal sealed class TokenCloneCommand : AclCommand
{
    private readonly Flag<string> _id;
    private readonly Flag<string> _accessor;
    private readonly Flag<string> _description;

    public TokenCloneCommand()
        : base(AclKind.Token, "clone")
    {
        _id = Flags.String(
            "id", "The original token: its AccessorID, an unambiguous start of it, or 'anonymous'.");
        _accessor = Flags.String("accessor-id", "Alias for -id");
        _description = Flags.String("description", "A note on who uses the copy.");
        AddOutputFlags(hasMeta: false);
    }

    public override string Synopsis => "Issues a token with another token's permissions";

    protected override string Usage => """
        Usage: consul-fast acl token clone [options]

          Creates a new token with the same permissions and prints it.

              $ consul-fast acl token clone -id 7c1e -description "shop, canary"
        """;

    protected override Task<int> ExecuteAsync(string[] arguments, CommandContext context)
    {
        string specified = _id.Value.Length > 0 ? _id.Value : _accessor.Value;
        if (specified.Length == 0) return Task.FromResult(context.Fail("Cannot update a token without specifying the -id parameter"));
        return WithIdAsync(context, specified, name: "", async (client, id) =>
        {
            ByteArrayContent body = Body(new AclToken { Description = _description.Value }, RecordJson.Write);
            return Print(context, await client.PutAsync($"{Kind.GetPath(id)}/clone", body: body), "Error cloning token: ");
        });
    }
}
