using System.Text.Json;

namespace Consul.Fast.Daemon.Cli.Acl;

/// <summary>The differences between the commands for each kind of ACL object.</summary>
/// <param name="Word">The name of the command group.</param>
/// <param name="Path">The API path of a single object, to which a slash and the ID are appended.</param>
/// <param name="ListPath">The API path that lists all objects.</param>
/// <param name="IdField">The name of the JSON field that holds the ID.</param>
/// <param name="BuiltIn">A built-in object's name, which is accepted in place of an ID, and that object's ID.</param>
internal sealed record AclKind(string Word, string Path, string ListPath, string IdField, (string Name, string Id) BuiltIn)
{
    public static readonly AclKind Token = new(
        "token", "/v1/acl/token", "/v1/acl/tokens", "AccessorID", ("anonymous", Storage.Records.AclToken.AnonymousId))
    {
        Shape = ApiShape.Token,
        ListShape = ApiShape.ListedToken,
        Describe = static (text, element) => text.Token(element),
        DescribeAll = static (text, list) => text.Tokens(list),
    };

    public static readonly AclKind Policy = new(
        "policy", "/v1/acl/policy", "/v1/acl/policies", "ID", ("global-management", Storage.Records.AclPolicy.GlobalManagementId))
    {
        Shape = ApiShape.Policy,
        ListShape = ApiShape.ListedPolicy,
        Describe = static (text, element) => text.Policy(element),
        DescribeAll = static (text, list) => text.Policies(list),
    };

    public static readonly AclKind Role = new("role", "/v1/acl/role", "/v1/acl/roles", "ID", ("", ""))
    {
        Shape = ApiShape.Role,
        ListShape = ApiShape.Role,
        Describe = static (text, element) => text.Role(element),
        DescribeAll = static (text, list) => text.Roles(list),
    };

    public static readonly AclKind Template = new(
        "templated-policy", "/v1/acl/templated-policy", "/v1/acl/templated-policies", "TemplateName", ("", ""))
    {
        Describe = static (text, element) => text.Template(element),
        DescribeAll = static (text, map) => text.Templates(map),
    };

    public static readonly AclKind AuthMethod = new("auth-method", "/v1/acl/auth-method", "/v1/acl/auth-methods", "Name", ("", ""))
    {
        HasHash = false,
        Describe = static (text, element) => text.AuthMethod(element),
        DescribeAll = static (text, list) => text.AuthMethods(list),
    };

    public static readonly AclKind BindingRule = new("binding-rule", "/v1/acl/binding-rule", "/v1/acl/binding-rules", "ID", ("", ""))
    {
        HasHash = false,
        Describe = static (text, element) => text.BindingRule(element),
        DescribeAll = static (text, list) => text.BindingRules(list),
    };

    /// <summary>The noun used in messages.</summary>
    public string Noun => Word.Replace('-', ' ');

    /// <summary>The capitalized noun, for the start of a sentence.</summary>
    public string Title => char.ToUpperInvariant(Word[0]) + Noun[1..];

    public string Plural => ListPath[(ListPath.LastIndexOf('/') + 1)..];

    public bool HasHash { get; init; } = true;

    public ApiShape Shape { get; init; } = ApiShape.Unchanged;

    public ApiShape ListShape { get; init; } = ApiShape.Unchanged;

    public required Func<AclText, JsonElement, string> Describe { get; init; }

    public required Func<AclText, JsonElement, string> DescribeAll { get; init; }

    /// <summary>Returns the API path of the object with this ID, or of the auth method with this name.</summary>
    public string GetPath(string id) => $"{Path}/{Uri.EscapeDataString(id)}";
}
