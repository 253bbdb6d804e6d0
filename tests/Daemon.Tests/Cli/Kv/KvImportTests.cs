namespace Consul.Fast.Daemon.Tests.Cli;

public sealed class KvImportTests
{
    [Theory]
    [InlineData("{}", "json: cannot unmarshal object into Go value of type []*impexp.Entry")]
    [InlineData("5", "json: cannot unmarshal number into Go value of type []*impexp.Entry")]
    [InlineData("""["x"]""", "json: cannot unmarshal string into Go value of type impexp.Entry")]
    [InlineData("[null]", "json: cannot unmarshal null into Go value of type impexp.Entry")]
    [InlineData("""[{"key":5}]""", "json: cannot unmarshal number into Go struct field Entry.key of type string")]
    [InlineData("""[{"key":"k"},{"flags":"1"}]""", "json: cannot unmarshal string into Go struct field Entry.flags of type uint64")]
    [InlineData("""[{"key":"k","flags":-1}]""", "json: cannot unmarshal number -1 into Go struct field Entry.flags of type uint64")]
    [InlineData("""[{"key":"k","value":{}}]""", "json: cannot unmarshal object into Go struct field Entry.value of type string")]
    [InlineData("[] x", "line 1, column 4: invalid character 'x' after top-level value")]
    [InlineData("[", "unexpected end of JSON input")]
    public async Task Import_writes_nothing_until_the_whole_document_is_parsed(string data, string error)
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        Assert.Equal(new CliRun(1, "", $"Cannot unmarshal data: {error}\n"), await agent.Run("kv", "import", data));
        Assert.Empty(agent.Requests);
    }

    [Theory]
    [InlineData("""[{"key":"a"},{"key":"b","value":"!"}]""", "for key b: ")]
    [InlineData("""[{"key":"a"},{"value":"dg=="}]""", "Entry 2 has no key")]
    [InlineData("""[{"key":"a/"},{"key":"/b"}]""", "Entry 2 has the key \"/b\"")]
    [InlineData("""[{"key":".a"},{"key":"a/../b"}]""", "Entry 2 has the key")]
    [InlineData("""[{"key":"a"},{"key":"b","ttl":"60"}]""", "Entry 2: Invalid TTL \"60\"")]
    public async Task Import_writes_nothing_if_a_later_entry_is_invalid(string data, string error)
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        CliRun run = await agent.Run("kv", "import", data);
        Assert.Equal((1, 0), (run.Exit, agent.Requests.Count));
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(200, "")]
    [InlineData(409, "")]
    [InlineData(400, "Warning: the agent does not support TTLs, so \"p/a\" becomes permanent\n")]
    public async Task Exported_TTL_is_imported_or_reported(int probeStatus, string warning)
    {
        using StubAgent agent = new StubAgent { Otherwise = (200, "true") }
            .Respond("GET /v1/kv/?recurse=", """[{"Key":"a","TTL":"1h0m0s"},{"Key":"b"}]""")
            .Respond("PUT /v1/txn", "{}", probeStatus);
        string export = (await agent.Run("kv", "export")).Out;
        Assert.Equal("""[{"key":"a","flags":0,"value":"","ttl":"1h0m0s"},{"key":"b","flags":0,"value":""}]""", string.Concat(export.Split()));
        Assert.Equal(new CliRun(0, "Imported: p/a\nImported: p/b\n", warning), await agent.Run("kv", "import", "-prefix=p", export));
        Assert.Equal(["PUT /v1/kv/p/a?ttl=1h0m0s", "PUT /v1/kv/p/b"], agent.Requests[^2..]);
    }

    [Fact]
    public async Task Import_writes_nothing_if_TTL_support_is_unknown()
    {
        using StubAgent agent = new StubAgent { Otherwise = (200, "true") }.Respond("PUT /v1/txn", "No cluster leader", 500);
        CliRun run = await agent.Run("kv", "import", """[{"key":"a"},{"key":"b","ttl":"1h"}]""");
        Assert.Equal((1, ""), (run.Exit, run.Out));
    }

    [Fact]
    public async Task Rejected_import_reports_how_far_it_got()
    {
        using StubAgent agent = new StubAgent { Otherwise = (403, "Permission denied") }.Respond("PUT /v1/kv/a", "true");
        CliRun run = await agent.Run("kv", "import", """[{"key":"a"},{"key":"b"},{"key":"c"}]""");
        Assert.EndsWith("Imported 1 of 3 keys.\n", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_detects_the_file_encoding()
    {
        string file = Path.Combine(Directory.CreateTempSubdirectory("consul-fast-import-").FullName, "kv.json");
        using var agent = new StubAgent { Otherwise = (200, "true") };
        await File.WriteAllTextAsync(file, """[{"key":"k"}]""", System.Text.Encoding.Unicode);
        Assert.Equal(new CliRun(0, "Imported: k\n", ""), await agent.Run("kv", "import", "@" + file));
        await File.WriteAllTextAsync(file, """[{"key":"Zürich"}]""", System.Text.Encoding.Latin1);
        Assert.Equal(
            new CliRun(1, "", $"Error! Failed to read file: open {file}: the text is not UTF-8; save it in that encoding\n"),
            await agent.Run("kv", "import", "@" + file));
        Directory.Delete(Path.GetDirectoryName(file)!, recursive: true);
    }

    [Fact]
    public async Task Import_ignores_field_name_case_and_decodes_base64_strictly()
    {
        using var agent = new StubAgent { Otherwise = (200, "true") };
        CliRun run = await agent.Run("kv", "import", """[{"KEY":"k","Flags":3,"vaLue":"dg==","other":1},{"key":"n"}]""");
        Assert.Equal(new CliRun(0, "Imported: k\nImported: n\n", ""), run);
        Assert.Equal(["PUT /v1/kv/k?flags=3 v", "PUT /v1/kv/n"], agent.Requests);
        Assert.Equal(new CliRun(0, "", ""), await agent.Run("kv", "import", "null"));
        Assert.Equal(
            "Error base 64 decoding value for key k: illegal base64 data at input byte 3\nNothing was imported.\n",
            (await agent.Run("kv", "import", """[{"key":"k","value":"abc def"}]""")).Error);
    }
}
