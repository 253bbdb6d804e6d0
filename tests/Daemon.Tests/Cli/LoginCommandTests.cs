namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class LoginCommandTests : IDisposable
{
    private const string Method =
        """
        {"MaxTokenTTL":"10m0s","Name":"m1","Type":"jwt","DisplayName":"disp","Description":"","TokenLocality":"global",
        "Config":{"BoundIssuer":"i","JWKSURL":"http://x/<k>"},"CreateIndex":23,"ModifyIndex":24}
        """;

    private const string Kubernetes =
        """{"Name":"k","Type":"kubernetes","Description":"d","Config":{"Host":"h","CACert":"c","ServiceAccountJWT":"t"},"CreateIndex":1,"ModifyIndex":1}""";

    private const string Id = "8a5ab1c0-4d5b-2d5e-5f6c-0123456789ab";
    private const string Rule =
        $$"""{"ID":"{{Id}}","Description":"d","AuthMethod":"m1","Selector":"value.b == \"x\"","BindType":"role","BindName":"web","CreateIndex":3,"ModifyIndex":4}""";

    private readonly string _directory = Directory.CreateTempSubdirectory("login-").FullName;

    private string Bearer => Path.Combine(_directory, "bearer");

    private string Sink => Path.Combine(_directory, "below", "token");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Auth_method_is_shown()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/acl/auth-method/m1", Method);
        Assert.Equal(
            """
            Name:          m1
            Type:          jwt
            DisplayName:   disp
            Description:   
            MaxTokenTTL:   10m0s
            TokenLocality: global
            Create Index:  23
            Modify Index:  24
            Config:
            {
              "BoundIssuer": "i",
              "JWKSURL": "http://x/\u003ck\u003e"
            }

            """,
            (await agent.Run("acl", "auth-method", "read", "-name=m1", "-meta")).Out);
        Assert.StartsWith(
            "{\n    \"MaxTokenTTL\": \"10m0s\",\n    \"Name\": \"m1\",", (await agent.Run("acl", "auth-method", "read", "-name=m1", "-format=json")).Out,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Auth_methods_are_listed()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/acl/auth-methods", $"[{Method}]");
        Assert.Equal(
            "m1:\n   Type:         jwt\n   DisplayName:  disp\n   Description:  \n   Create Index: 23\n   Modify Index: 24\n\n",
            (await agent.Run("acl", "auth-method", "list", "-meta")).Out);
        using StubAgent empty = new StubAgent().Respond("GET /v1/acl/auth-methods", "[]");
        Assert.Equal(new CliRun(0, "", ""), await empty.Run("acl", "auth-method", "list"));
    }

    [Fact]
    public async Task Auth_method_is_created()
    {
        using StubAgent agent = new StubAgent().Respond("PUT /v1/acl/auth-method", Method);
        CliRun run = await agent.Run(
            "acl", "auth-method", "create", "-name=m1", "-type=jwt", "-max-token-ttl=90s", "-config={\"BoundIssuer\":\"i\"}");
        Assert.Equal(0, run.Exit);
        Assert.Equal(
            """PUT /v1/acl/auth-method {"MaxTokenTTL":"1m30s","Name":"m1","Type":"jwt","Config":{"BoundIssuer":"i"},"CreateIndex":0,"ModifyIndex":0}""",
            Assert.Single(agent.Requests));
    }

    [Theory]
    [InlineData("Missing required '-type' flag", "create", "-name=m")]
    [InlineData("Missing required '-name' flag", "create", "-type=jwt")]
    [InlineData("Missing required '-kubernetes-host' flag", "create", "-name=m", "-type=kubernetes")]
    [InlineData("Missing required '-kubernetes-ca-cert' flag", "create", "-name=m", "-type=kubernetes", "-kubernetes-host=h")]
    [InlineData("Cannot use command line arguments with '-config' flag", "create", "-name=m", "-type=jwt", "-config={}", "-kubernetes-host=h")]
    [InlineData("Error parsing JSON configuration file: json: cannot unmarshal array into Go value of type map[string]interface {}", "create", "-name=m", "-type=jwt", "-config=[]")]
    [InlineData("Unknown format: yaml", "create", "-name=m", "-type=jwt", "-format=yaml")]
    [InlineData("Cannot update an auth method without specifying the -name parameter", "update")]
    [InlineData("Auth method not found with name \"zz\"", "update", "-name=zz")]
    [InlineData("Auth method not found with name \"zz\"", "read", "-name=zz")]
    [InlineData("Must specify the -name parameter", "read")]
    [InlineData("Must specify the -name parameter", "delete")]
    public async Task Auth_method_commands_reject_invalid_arguments(string error, params string[] arguments)
    {
        using var agent = new StubAgent { Otherwise = (404, "") };
        CliRun run = await agent.Run(["acl", "auth-method", .. arguments]);
        Assert.Equal((1, error), (run.Exit, run.Error.Split('\n')[0]));
        Assert.DoesNotContain(agent.Requests, static request => request.StartsWith("PUT", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Update_preserves_omitted_fields()
    {
        using StubAgent agent = new StubAgent().Respond("GET /v1/acl/auth-method/k", Kubernetes).Respond("PUT /v1/acl/auth-method/k", Kubernetes);
        Assert.Equal(0, (await agent.Run("acl", "auth-method", "update", "-name=k", "-kubernetes-host=new")).Exit);
        Assert.Equal(
            """PUT /v1/acl/auth-method/k {"Name":"k","Type":"kubernetes","Description":"d","Config":{"CACert":"c","Host":"new","ServiceAccountJWT":"t"},"CreateIndex":1,"ModifyIndex":1}""",
            agent.Requests[1]);
        CliRun whole = await agent.Run("acl", "auth-method", "update", "-name=k", "-no-merge", "-kubernetes-host=new");
        Assert.Equal(new CliRun(1, "", "Missing required '-kubernetes-ca-cert' flag\n"), whole);
    }

    [Fact]
    public async Task Auth_method_is_deleted()
    {
        using StubAgent agent = new StubAgent().Respond("DELETE /v1/acl/auth-method/m1", "true");
        Assert.Equal(new CliRun(0, "Auth method \"m1\" deleted successfully\n", ""), await agent.Run("acl", "auth-method", "delete", "-name=m1"));
    }

    [Fact]
    public async Task Binding_rules_are_found_by_id_prefix()
    {
        string other = Rule.Replace(Id, "8a6" + Id[3..], StringComparison.Ordinal);
        using StubAgent agent = new StubAgent().Respond("GET /v1/acl/binding-rules", $"[{Rule},{other}]").Respond($"GET /v1/acl/binding-rule/{Id}", Rule);
        Assert.Equal(
            $"""
            ID:           {Id}
            AuthMethod:   m1
            Description:  d
            BindType:     role
            BindName:     web
            Selector:     value.b == "x"


            """,
            (await agent.Run("acl", "binding-rule", "read", "-id=8a5")).Out);
        Assert.Equal(
            new CliRun(1, "", "Error determining binding rule ID: Partial rule ID is not unique\n"),
            await agent.Run("acl", "binding-rule", "read", "-id=8a"));
        Assert.Equal(
            new CliRun(1, "", "Error determining binding rule ID: No such rule ID with prefix: zz\n"),
            await agent.Run("acl", "binding-rule", "delete", "-id=zz"));
    }

    /// <summary>The bind type is preserved when its flag is omitted, even though the flag has a default value.</summary>
    [Fact]
    public async Task Binding_rule_is_changed()
    {
        using StubAgent agent = new StubAgent().Respond($"GET /v1/acl/binding-rule/{Id}", Rule).Respond($"PUT /v1/acl/binding-rule/{Id}", Rule);
        Assert.Equal(0, (await agent.Run("acl", "binding-rule", "update", "-id=" + Id, "-selector=")).Exit);
        Assert.Equal(
            $$"""PUT /v1/acl/binding-rule/{{Id}} {"ID":"{{Id}}","Description":"d","AuthMethod":"m1","Selector":"","BindType":"role","BindName":"web","CreateIndex":3,"ModifyIndex":4}""",
            agent.Requests[1]);
    }

    [Theory]
    [InlineData("Missing required '-method' flag", "create", "-bind-name=x")]
    [InlineData("Missing required '-bind-name' flag", "create", "-method=m")]
    [InlineData("Missing required '-bind-type' flag", "create", "-method=m", "-bind-name=x", "-bind-type=")]
    [InlineData("Cannot update a binding rule without specifying the -id parameter", "update")]
    [InlineData("Must specify the -id parameter.", "read")]
    [InlineData("Must specify the -id parameter", "delete")]
    public async Task Binding_rule_commands_reject_invalid_arguments(string error, params string[] arguments)
    {
        using var agent = new StubAgent();
        CliRun run = await agent.Run(["acl", "binding-rule", .. arguments]);
        Assert.Equal((1, error), (run.Exit, run.Error.Split('\n')[0]));
        Assert.Empty(agent.Requests);
    }

    [Fact]
    public async Task Login_writes_the_secret_and_nothing_else()
    {
        await File.WriteAllTextAsync(Bearer, " abc\n");
        using StubAgent agent = new StubAgent().Respond("POST /v1/acl/login", """{"AccessorID":"a","SecretID":"s3cret"}""");
        Assert.Equal(
            new CliRun(0, "", ""),
            await agent.Run("login", "-method=m", "-bearer-token-file=" + Bearer, "-token-sink-file=" + Sink, "-token-file=" + Sink, "-meta=pod=a"));
        Assert.Equal("s3cret", await File.ReadAllTextAsync(Sink));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(Sink));
        Assert.Equal("""POST /v1/acl/login {"AuthMethod":"m","BearerToken":"abc","Meta":{"pod":"a"}}""", Assert.Single(agent.Requests));
    }

    [Fact]
    public async Task Login_reports_invalid_arguments_and_denial()
    {
        await File.WriteAllTextAsync(Bearer, "\n");
        using var agent = new StubAgent { Otherwise = (403, "Permission denied") };
        string bearer = "-bearer-token-file=" + Bearer, sink = "-token-sink-file=" + Sink;
        Assert.Equal("Should have no non-flag arguments.\n", (await agent.Run("login", "x")).Error);
        Assert.Equal("Missing required '-method' flag\n", (await agent.Run("login")).Error);
        Assert.Equal("Missing required '-token-sink-file' flag\n", (await agent.Run("login", "-method=m")).Error);
        Assert.Equal("Missing required '-bearer-token-file' flag\n", (await agent.Run("login", "-method=m", sink)).Error);
        Assert.Equal($"No bearer token found in {Bearer}\n", (await agent.Run("login", "-method=m", sink, bearer)).Error);
        await File.WriteAllTextAsync(Bearer, "abc");
        Assert.Equal(
            "Error logging in: Unexpected response code: 403 (Permission denied)\n", (await agent.Run("login", "-method=m", sink, bearer)).Error);
        Assert.False(File.Exists(Sink));
    }

    [Fact]
    public async Task Logout_prints_nothing_on_success()
    {
        using StubAgent agent = new StubAgent().Respond("POST /v1/acl/logout", "true");
        Assert.Equal(new CliRun(0, "", ""), await agent.Run("logout", "-token=x"));
        using var other = new StubAgent { Otherwise = (403, "Permission denied") };
        Assert.Equal(
            new CliRun(1, "", "Error destroying token: Unexpected response code: 403 (Permission denied)\n"), await other.Run("logout", "-token=x"));
    }
}
