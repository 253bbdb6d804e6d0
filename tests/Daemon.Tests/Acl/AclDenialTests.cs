using Consul.Fast.Daemon.Tests.Server;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>Rejected ACL requests, with Consul's error messages. The recorded conversation tests cover more cases.</summary>
public sealed class AclDenialTests(AclFixture acl) : IClassFixture<AclFixture>
{
    private const string Unused = "aaaaaaaa-0000-4000-8000-000000000009";
    private const string BadName = "invalid Name. Only alphanumeric characters, '-' and '_' are allowed";

    [Theory]
    [InlineData("policy", "", "Bad request: Policy decoding failed: EOF")]
    [InlineData("policy", """{"Name":5}""", "Bad request: Policy decoding failed: json: cannot unmarshal number into Go struct field .Name of type string")]
    [InlineData("policy", """{"Nope":1}""", "Bad request: Policy decoding failed: json: unknown field \"Nope\"")]
    [InlineData("policy", """{"Namespace":"x"}""", "Bad request: Policy decoding failed: json: unknown field \"Namespace\" - Namespaces are a Consul Enterprise feature")]
    [InlineData("policy", """{"ID":"zz","Name":"e"}""", "Bad request: Cannot specify the ID when creating a new policy")]
    [InlineData("policy", """{"Name":""}""", "Invalid Policy: no Name is set")]
    [InlineData("policy", """{"Name":"a b"}""", "Invalid Policy: " + BadName)]
    [InlineData("policy", """{"Name":"P1"}""", "Invalid Policy: A Policy with Name \"P1\" already exists")]
    [InlineData("policy", """{"Name":"x","Rules":"foo"}""", "Failed to parse ACL rules: At 1:5: key 'foo' expected start of object ('{') or assignment ('=')")]
    [InlineData("policy/zz", """{"Name":"x"}""", "Policy ID invalid UUID")]
    [InlineData("policy/" + Unused, """{"Name":"x"}""", "cannot find policy " + Unused)]
    [InlineData("policy/" + AclFixture.PolicyId, """{"Name":"global-management"}""", "Invalid Policy: A policy with name \"global-management\" already exists")]
    [InlineData("role", """{"Name":"a.b"}""", "Invalid Role: " + BadName)]
    [InlineData("role", """{"Name":"z","Policies":[{}]}""", "No such ACL policy with name \"\"")]
    [InlineData("role", """{"Name":"z","Policies":[{"ID":"zz"}]}""", "Failed to apply role upsert request: failed acl policy lookup: index error: UUID must be 36 characters")]
    [InlineData("role", """{"Name":"z","ServiceIdentities":[{"ServiceName":"-a"}]}""", "Service identity \"-a\" has an invalid name. Only alphanumeric characters, '-' and '_' are allowed")]
    [InlineData("token", """{"ExpirationTime":"x"}""", "Bad request: Token decoding failed: parsing time \"\\\"x\\\"\" as \"\\\"2006-01-02T15:04:05Z07:00\\\"\": cannot parse \"x\\\"\" as \"2006\"")]
    [InlineData("token", """{"ExpirationTime":5}""", "Bad request: Token decoding failed: parsing time \"5\" as \"\\\"2006-01-02T15:04:05Z07:00\\\"\": cannot parse \"5\" as \"\\\"\"")]
    [InlineData("token", """{"SecretID":"manage"}""", "Invalid Token: SecretID is not a valid UUID")]
    [InlineData("token/" + AclFixture.Accessor, """{"SecretID":"manage"}""", "Permission denied: Cannot modify root ACL")]
    [InlineData("token/zz/clone", "{}", "failed acl token lookup: index error: UUID must be 36 characters")]
    [InlineData("create", """{"ID":"manage"}""", "Permission denied: Cannot modify root ACL")]
    [InlineData("create", """{"Type":""}""", "Invalid ACL Type")]
    [InlineData("destroy/anonymous", null, "Permission denied: Cannot delete anonymous token")]
    public async Task Bad_input_is_rejected_with_a_specific_error(string path, string? body, string text)
    {
        Reply reply = await acl.QueryAsync("PUT", "/v1/acl/" + path, body);
        int status = text.StartsWith("Bad request", StringComparison.Ordinal) ? 400 : text.StartsWith("Permission denied", StringComparison.Ordinal) ? 403 : 500;
        Assert.Equal((status, text), (reply.Status, reply.Body));
    }

    /// <summary>Nothing is returned or changed without the required permission.</summary>
    [Theory]
    [InlineData("", "Permission denied")]
    [InlineData(AclFixture.Secret, "Permission denied")]
    [InlineData(Unused, "ACL not found")]
    [InlineData("manage", "Cannot resolve root ACL")]
    public async Task Callers_without_permission_are_denied(string token, string text)
    {
        ulong before = acl.Server.Raft.LastIndex;
        (string Method, string Path, string? Body)[] requests =
        [
            ("GET", "tokens", null), ("GET", "token/" + AclFixture.Accessor, null), ("GET", "policies", null), ("GET", "policy/name/p1", null),
            ("GET", "roles", null), ("GET", "role/" + AclFixture.RoleId, null), ("GET", "list", null), ("PUT", "token", "{}"),
            ("PUT", "token/" + AclFixture.Accessor + "/clone", "{}"), ("DELETE", "token/" + AclFixture.Accessor, null),
            ("PUT", "policy", """{"Name":"n"}"""), ("DELETE", "policy/" + AclFixture.PolicyId, null), ("PUT", "role", """{"Name":"n"}"""),
            ("DELETE", "role/" + AclFixture.RoleId, null), ("PUT", "create", """{"Name":"n"}"""), ("PUT", "destroy/" + AclFixture.Secret, null),
            ("POST", "rules/translate", "key \"a\" { policy = \"read\" }"),
        ];
        foreach ((string method, string path, string? body) in requests)
        {
            Reply reply = await acl.QueryAsync(method, "/v1/acl/" + path, body, token);
            Assert.Equal($"{path}: {(token == "manage" ? 500 : 403)} {text}", $"{path}: {reply.Status} {reply.Body}");
        }

        Assert.Equal(before, acl.Server.Raft.LastIndex);
    }
}
