namespace Consul.Fast.Daemon.Tests.Config;

public sealed class SourceTests
{
    [Theory]
    [InlineData("ports { xx = 1 }", "failed to parse source: 1 error occurred:\n\t* invalid config key ports.xx (not known here; it may belong to a newer Consul)\n\n")]
    [InlineData("services { EnableTagOverrid = true }", "failed to parse source: 1 error occurred:\n\t* invalid config key services[0].EnableTagOverrid (did you mean enable_tag_override?)\n\n")]
    [InlineData("service \"web\" { }", "failed to parse source: 1 error occurred:\n\t* invalid config key service.web (write name = \"web\" inside the block instead)\n\n")]
    [InlineData("server = \"yes\"", "failed to parse source: 1 error(s) decoding:\n\n* 'server' expected type 'bool', got unconvertible type 'string', value: 'yes' (write true or false, without quotes)")]
    [InlineData("ports = \"x\"", "failed to parse source: 1 error(s) decoding:\n\n* 'ports' expected a map, got 'string'")]
    [InlineData("retry_join = \"x\"", "failed to parse source: 1 error(s) decoding:\n\n* 'retry_join': source data must be an array or slice, got string (write [\"x\"])")]
    [InlineData("node_meta { a = 1 }", "failed to parse source: 1 error(s) decoding:\n\n* 'node_meta[a]' expected type 'string', got unconvertible type 'int', value: '1' (write \"1\", in quotes)")]
    [InlineData("acl { }\nacl { }", "failed to parse source: 1 error(s) decoding:\n\n* 'acl' expected a map, got 'slice'")]
    [InlineData("service { }\nservice { }", "failed to parse source: 1 error(s) decoding:\n\n* 'service' expected a map, got 'slice'")]
    [InlineData("check { script = \"x\" }", "failed to parse source: 1 error occurred:\n\t* invalid config key check.script (\"script\" is gone, use \"args\": args = [\"/bin/sh\", \"-c\", \"...\"])\n\n")]
    [InlineData("retry_interval = 5", "failed to parse source: 1 error(s) decoding:\n\n* 'retry_interval' expected type 'string', got unconvertible type 'int', value: '5' (write a duration in quotes, such as \"5s\")")]
    [InlineData("api_version = 1.10", "failed to parse source: 1 error(s) decoding:\n\n* 'api_version' expected type 'string', got unconvertible type 'float64', value: '1.1' (write the value in quotes)")]
    [InlineData("session_ttl_min = true", "failed to parse source: 1 error(s) decoding:\n\n* 'session_ttl_min' expected type 'string', got unconvertible type 'bool', value: 'true' (write a duration in quotes, such as \"30s\")")]
    [InlineData("datacenter = true", "failed to parse source: 1 error(s) decoding:\n\n* 'datacenter' expected type 'string', got unconvertible type 'bool', value: 'true' (write \"true\", in quotes)")]
    public void Hcl_error_uses_Consul_wording(string text, string expected) =>
        Assert.Equal(expected, ConfigSetup.AssertParseFails(text));

    [Theory]
    [InlineData("""{"node_meta":{"a":1}}""", "failed to parse source: 1 error(s) decoding:\n\n* 'node_meta[a]' expected type 'string', got unconvertible type 'float64', value: '1' (write \"1\", in quotes)")]
    [InlineData("""{"Data_Center":"x"}""", "failed to parse source: 1 error occurred:\n\t* invalid config key Data_Center (did you mean datacenter?)\n\n")]
    [InlineData(" \n", "failed to parse source: unexpected end of JSON input")]
    [InlineData("{\"service\":\n", "failed to parse source: unexpected end of JSON input")]
    public void Json_error_uses_Consul_wording(string text, string expected) =>
        Assert.Equal(expected, ConfigSetup.AssertParseFails(text, json: true));

    [Theory]
    [InlineData("""{"a":1,}""")]
    [InlineData("""{"server":tru}""")]
    [InlineData("""{"server":true} x""")]
    [InlineData("""[1]""")]
    [InlineData("""{/* c */}""")]
    public void Json_syntax_is_strict(string text) => Assert.StartsWith("failed to parse source: ", ConfigSetup.AssertParseFails(text, json: true), StringComparison.Ordinal);

    [Fact]
    public void Json_keys_are_case_insensitive_and_null_is_unset()
    {
        var source = ConfigSetup.Parse("""{"DATACENTER":"x","server":null,"non_voting_server":true,"ports":{"dns":53.9}}""", json: true);
        Assert.Equal("x", source["datacenter"]);
        Assert.False(source.Has("server"));
        Assert.Equal(true, source["read_replica"]);
        Assert.Equal(53L, ((Daemon.Config.Sources.ConfigObject)source["ports"]!)["dns"]);
    }

    [Fact]
    public void Json_text_in_an_hcl_source_is_read_as_json() => Assert.Equal("x", ConfigSetup.Parse(" \n{\"datacenter\":\"x\"}")["datacenter"]);

    [Fact]
    public void Single_definition_is_appended_to_its_list()
    {
        var source = ConfigSetup.Parse("service { name = \"b\" }\nservices { name = \"a\" }\ncheck { name = \"c\" }");
        Assert.Equal(["a", "b"], ((List<object?>)source["services"]!).Cast<Daemon.Config.Sources.ConfigObject>().Select(static s => (string)s["name"]!));
        Assert.Single((List<object?>)source["checks"]!);
        Assert.False(source["service"] is not null);
    }
}
