using System.Xml.Linq;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Logs in to an <c>aws-iam</c> auth method as a user and as a role of moto.</summary>
/// <param name="call">Sends an unsigned request to a service of moto.</param>
internal sealed class AwsLoginScenario(AutoJoinLab lab, Func<string, string, Task<XDocument>> call)
{
    private const string Server = "127.0.0.30";
    private const string Account = "arn:aws:iam::123456789012";

    /// <summary>The two spaces are one in a signature.</summary>
    private const string ServerId = "test  cluster";

    private string[] _user = [];
    private string[] _role = [];

    /// <summary>Creates the user and the role. Call this before moto verifies signatures.</summary>
    public async Task PrepareAsync()
    {
        string policy = Uri.EscapeDataString(
            """{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Resource":"*","Action":["iam:GetRole","iam:GetUser"]}]}""");
        foreach ((string kind, string name) in new[] { ("User", "batch"), ("Role", "web") })
        {
            string trust = kind == "Role" ? "&AssumeRolePolicyDocument=%7B%7D" : "";
            await call("iam", $"Create{kind}&{kind}Name={name}-task&Path=/ecs/&Tags.member.1.Key=service&Tags.member.1.Value={name}{trust}");
            await call("iam", $"Put{kind}Policy&{kind}Name={name}-task&PolicyName=login&PolicyDocument={policy}");
        }

        _user = ToFlags(await call("iam", "CreateAccessKey&UserName=batch-task"));
        _role = ToFlags(await call("sts", $"AssumeRole&RoleArn={Account}:role/ecs/web-task&RoleSessionName=task"));
    }

    public async Task RunAsync()
    {
        lab.StartAgent("login-server", Server, "-dev", $$"""
            -hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{SecuredCluster.ManagementToken}}" } }
            """);
        IsolatedApi api = lab.CreateApi(Server);
        api.UseToken(SecuredCluster.ManagementToken);
        await lab.WaitAsync(async () => (await api.GetAsync("/v1/acl/token/self")).Status == 200, "the management token");
        await CreateMethodAsync(api, "tags", "entity_tags.service", $"""
            "BoundIAMPrincipalARNs":["{Account}:role/ecs/*","{Account}:user/ecs/batch-task"],
            "EnableIAMEntityDetails":true,"IAMEntityTags":["service"]
            """);
        await CreateMethodAsync(api, "names", "entity_name", $"\"BoundIAMPrincipalARNs\":[\"{Account}:role/web-task\"]");

        Assert.Equal("web", await LogInAsync("tags", ["-aws-include-entity", .. _role]));
        Assert.Equal("batch", await LogInAsync("tags", ["-aws-include-entity", .. _user]));
        Assert.Equal("web-task", await LogInAsync("names", _role));
        Assert.Contains($"IAM principal {Account}:user/batch-task is not trusted", await LogInAsync("names", _user), StringComparison.Ordinal);
        Assert.Contains(
            "GetCallerIdentity failed: HTTP 403 SignatureDoesNotMatch", await LogInAsync("names", [.. _role, "-aws-secret-access-key=wrong"]),
            StringComparison.Ordinal);
    }

    private static string[] ToFlags(XDocument keys) =>
    [
        .. from element in keys.Descendants()
           let flag = element.Name.LocalName switch
           {
               "AccessKeyId" => "access-key-id",
               "SecretAccessKey" => "secret-access-key",
               "SessionToken" => "session-token",
               _ => null,
           }
           where flag is not null
           select $"-aws-{flag}={element.Value}",
    ];

    /// <param name="variable">Names the service identity of a login.</param>
    private async Task CreateMethodAsync(IsolatedApi api, string name, string variable, string settings)
    {
        (await api.PutAsync("/v1/acl/auth-method", $$"""
            {"Name":"{{name}}","Type":"aws-iam",
             "Config":{ {{settings}},"ServerIDHeaderValue":"{{ServerId}}","STSEndpoint":"{{lab.ApiUrl}}","IAMEndpoint":"{{lab.ApiUrl}}"} }
            """)).Expect(200);
        (await api.PutAsync("/v1/acl/binding-rule", $"{{\"AuthMethod\":\"{name}\",\"BindType\":\"service\",\"BindName\":\"${{{variable}}}\"}}"))
            .Expect(200);
    }

    /// <summary>Returns the service identity of the new token, or the command's output if it fails.</summary>
    private async Task<string> LogInAsync(string method, string[] flags)
    {
        RunningProgram login = lab.StartCommand(
            "login",
            [
                "login", $"-http-addr={Server}:8500", $"-method={method}", "-type=aws-iam", "-token-sink-file=token", "-aws-auto-bearer-token",
                "-aws-region=us-east-1", $"-aws-server-id-header-value={ServerId}", .. flags,
            ]);
        if (await login.WaitForExitAsync() != 0) return login.Log;
        IsolatedApi api = lab.CreateApi(Server);
        api.UseToken(await File.ReadAllTextAsync(Path.Combine(login.Folder, "token")));
        return (await api.ReadAsync("/v1/acl/token/self")).GetProperty("ServiceIdentities")[0].GetProperty("ServiceName").GetString()!;
    }
}
