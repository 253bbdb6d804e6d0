using Consul.Fast.Daemon.Tests.AutoJoin;

namespace Consul.Fast.Daemon.Tests.Server.Login;

/// <summary>STS and IAM on loopback. They describe one assumed role, and do not verify signatures.</summary>
internal sealed class MockAws : IDisposable
{
    public const string Root = "POST /";
    public const string RoleArn = "arn:aws:iam::123456789012:role/ecs/web-task";
    public const string SessionArn = "arn:aws:sts::123456789012:assumed-role/web-task/session";

    public MockAws()
    {
        Sts.On(Root, DescribeCaller(SessionArn));
        Iam.On(Root, DescribeEntity("Role", RoleArn, ("service", "web")));
    }

    public MockCloud Sts { get; } = new();

    public MockCloud Iam { get; } = new();

    public static string DescribeCaller(string arn, string id = "ID1:session") => $"""
        <GetCallerIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
          <GetCallerIdentityResult><Arn>{arn}</Arn><UserId>{id}</UserId><Account>123456789012</Account></GetCallerIdentityResult>
        </GetCallerIdentityResponse>
        """;

    /// <param name="kind"><c>Role</c> or <c>User</c>.</param>
    public static string DescribeEntity(string kind, string arn, params (string Key, string Value)[] tags) => $"""
        <?xml version="1.0"?>
        <Get{kind}Response><Get{kind}Result><{kind}>
          <Path>/ecs/</Path><{kind}Id>ID1</{kind}Id><Arn>{arn}</Arn>
          <Tags>{string.Concat(tags.Select(static tag => $"<member><Key>{tag.Key}</Key><Value>{tag.Value}</Value></member>"))}</Tags>
        </{kind}></Get{kind}Result></Get{kind}Response>
        """;

    public void Dispose()
    {
        Sts.Dispose();
        Iam.Dispose();
    }
}
