using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Login.Aws;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// Logs in with an <c>aws-iam</c> auth method. A token must have the identity of its role and outlast the faults, and a role that the auth
/// method does not trust must get no token.
/// </summary>
/// <remarks>Servers reach identity providers only through real sockets, so the fake STS listens on loopback, and no fault affects it.</remarks>
internal sealed class AwsLoginWorkload(Round round) : Workload
{
    private const string Account = "123456789012", Action = "Action=GetCallerIdentity", UntrustedRole = "stranger";

    /// <summary>The header in which a login names its role to the fake STS, which verifies no signature.</summary>
    private const string RoleHeader = "X-Amz-Security-Token";

    private static readonly string[] s_trustedRoles = ["web-task", "api-task"];

    private readonly string _method = $"{round.Name}-aws";
    private readonly List<string> _accessors = [];

    public override async Task StartAsync()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        string sts = $"http://{listener.LocalEndpoint}";
        _ = round.Spawn(_ => ServeStsAsync(listener));

        var config = new { BoundIAMPrincipalARNs = s_trustedRoles.Select(role => $"arn:aws:iam::{Account}:role/{role}"), STSEndpoint = sts };
        await round.RetryAsync(ApiRequest.PutJson("acl/auth-method", new { Name = _method, Type = "aws-iam", Config = config }));
        await round.RetryAsync(
            ApiRequest.PutJson("acl/binding-rule", new { AuthMethod = _method, BindType = "service", BindName = "${entity_name}" }));
        round.Repeat(1, random => LogInAsync(random, sts));
    }

    public override async Task CheckAsync()
    {
        if (round.DiscardsWrites) return;
        ApiResponse tokens = await round.RetryAsync(ApiRequest.Get($"acl/tokens?authmethod={_method}&consistent"));
        Assert.Empty(_accessors.Except(tokens.Json.EnumerateArray().Select(token => token.GetProperty("AccessorID").GetString())));
    }

    private async Task LogInAsync(Random random, string sts)
    {
        string role = random.Next(4) == 0 ? UntrustedRole : random.Pick(s_trustedRoles);
        KeyValuePair<string, string>[] headers =
        [
            new("Content-Type", "application/x-www-form-urlencoded"), new("Authorization", "AWS4-HMAC-SHA256 SignedHeaders=host"),
            new(RoleHeader, role),
        ];
        string bearer = AwsBearerToken.Encode(new SignedAwsRequest("POST", sts, headers, Action));
        ApiRequest login = ApiRequest.PutJson("acl/login", new { AuthMethod = _method, BearerToken = bearer });
        ApiResponse response = await round.SendAsync(
            random, login with { Method = HttpMethod.Post, Token = null, Timeout = MeshRequests.ChangeTimeout });
        if (!response.IsOk) return;

        Assert.True(role != UntrustedRole, $"an untrusted role has logged in: {response}");
        JsonElement identity = Assert.Single(response.Json.GetProperty("ServiceIdentities").EnumerateArray());
        Assert.Equal(role, identity.GetProperty("ServiceName").GetString());
        _accessors.Add(response.Json.GetProperty("AccessorID").GetString()!);
        ReportProgress();
    }

    private async Task ServeStsAsync(TcpListener listener)
    {
        using (listener)
        {
            while (true)
            {
                using TcpClient client = await listener.AcceptTcpClientAsync(round.Ended);
                try
                {
                    await RespondAsync(client.GetStream());
                }
                catch (IOException ex)
                {
                    round.History.Add($"a server closed its connection to STS: {ex.Message}");
                }
            }
        }
    }

    private async Task RespondAsync(NetworkStream connection)
    {
        using var reader = new StreamReader(connection);
        string role = "";
        while (await reader.ReadLineAsync(round.Ended) is { Length: > 0 } line)
        {
            if (line.Split(": ") is [RoleHeader, var value]) role = value;
        }

        await reader.ReadBlockAsync(new char[Action.Length], round.Ended);
        string body = $"""
            <GetCallerIdentityResponse><GetCallerIdentityResult>
              <Arn>arn:aws:sts::{Account}:assumed-role/{role}/session</Arn><UserId>ID1:session</UserId><Account>{Account}</Account>
            </GetCallerIdentityResult></GetCallerIdentityResponse>
            """;
        await connection.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {body.Length}\r\n\r\n{body}"), round.Ended);
    }
}
