namespace Consul.Fast.Daemon.Tests.Cli;

/// <summary>The responses of a healthy agent, for the tests of <c>doctor</c>.</summary>
internal static class DoctorStubs
{
    public const string Report = """
        "Report":{"Version":"0.1.0","DiskBytes":100000000000,"DiskFreeBytes":50000000000,"CertificateEnd":9000000000,"Leader":"10.0.0.1:8300"}
        """;

    public const string Secured = """
        "VerifyIncoming":true,"VerifyOutgoing":true,"VerifyServerHostname":true,"EncryptVerifyIncoming":true,"EncryptVerifyOutgoing":true,
        "ACLsEnabled":true,"ACLDefaultPolicy":"deny","DNSAddrs":["udp://127.0.0.1:8600"]
        """;

    public static string Voter(string name, int expect = 0) =>
        $$"""{"ID":"{{name}}","Node":"{{name}}","Status":"alive","InRaft":true,"Voter":true,"Answers":true,"BootstrapExpect":{{expect}},{{Report}} }""";

    public static string Self(string config = Secured, string stats = """ "serf_lan":{"encrypted":"true"} """) =>
        $$"""{"Config":{"NodeName":"s1","Server":true,"Datacenter":"dc1"},"Member":{"Name":"s1"},"DebugConfig":{ {{config}} },"Stats":{ {{stats}} } }""";

    /// <summary>Creates a secured agent that has no problems apart from those of the given servers.</summary>
    public static StubAgent CreateAgent(params string[] servers) => new StubAgent()
        .Respond("GET /v1/status/leader", "\"10.0.0.1:8300\"")
        .Respond("GET /v1/operator/servers", $"[{string.Join(',', servers)}]")
        .Respond("GET /v1/operator/raft/configuration", """
            {"Servers":[{"ID":"s0","Voter":true},{"ID":"s1","Voter":true},{"ID":"s2","Voter":true},{"ID":"s3","Voter":true},{"ID":"back"}]}
            """)
        .Respond("GET /v1/agent/members", """[{"Name":"s1","Status":1,"Tags":{"role":"node"}}]""")
        .Respond("GET /v1/catalog/datacenters", """["dc1"]""")
        .Respond("GET /v1/operator/keyring", "[]")
        .Respond("GET /v1/acl/tokens", "[]")
        .Respond("GET /v1/agent/self", Self())
        .Respond("GET /v1/agent/metrics", """{"Gauges":[]}""")
        .Respond("GET /v1/internal/dns/access", """{"Token":"dns","IsValid":true,"Nodes":"all","Services":"all"}""")
        .Respond("GET /v1/internal/ui/nodes?stale=", "[]");
}
