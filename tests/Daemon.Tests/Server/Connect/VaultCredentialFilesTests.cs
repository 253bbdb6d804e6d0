using Consul.Fast.Daemon.Server.Connect.Vault;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Server.Connect;

public sealed class VaultCredentialFilesTests : IDisposable
{
    private const string Address = "https://vault:8200";
    private static readonly CAConfiguration s_builtIn = new() { Provider = "consul" };

    private readonly string _root = Directory.CreateTempSubdirectory("vault-files").FullName;
    private readonly VaultCredentialFiles _files;

    public VaultCredentialFilesTests()
    {
        Directory.CreateDirectory($"{_root}/run/secrets/kubernetes.io/serviceaccount/..data");
        Directory.CreateDirectory($"{_root}/run/secrets-other");
        Directory.CreateDirectory($"{_root}/etc/inner");
        foreach (string name in (string[])["run/secrets/jwt", "run/secrets/kubernetes.io/serviceaccount/..data/token", "run/secrets-other/jwt", "etc/jwt"])
            File.WriteAllText($"{_root}/{name}", "secret");
        File.WriteAllBytes($"{_root}/run/secrets/large", new byte[(5 << 20) + 1]);
        File.CreateSymbolicLink($"{_root}/run/secrets/kubernetes.io/serviceaccount/token", "..data/token");
        File.CreateSymbolicLink($"{_root}/run/secrets/outside", $"{_root}/etc/jwt");
        File.CreateSymbolicLink($"{_root}/run/secrets/inner", "../../etc/inner");
        File.CreateSymbolicLink($"{_root}/run/secrets/cycle", "cycle");
        File.CreateSymbolicLink($"{_root}/var-run", "run");
        _files = new VaultCredentialFiles([$"{_root}/var-run/secrets"]);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("jwt", "path", "run/secrets/jwt", true)]
    [InlineData("jwt", "path", "var-run/secrets/jwt", true)]
    [InlineData("jwt", "path", "etc/jwt", false)]
    [InlineData("jwt", "path", "run/secrets/../../etc/jwt", false)]
    [InlineData("jwt", "path", "run/secrets-other/jwt", false)]
    [InlineData("jwt", "path", "run/secrets/outside", false)]
    [InlineData("jwt", "path", "run/secrets/inner", false)]
    [InlineData("jwt", "path", "run/secrets/cycle", false)]
    [InlineData("jwt", "path", "run/secrets/large", false)]
    [InlineData("jwt", "path", "run/secrets/missing", false)]
    [InlineData("jwt", "path", "run/secrets/a\0b", false)]
    [InlineData("approle", "role_id_file_path", "run/secrets/jwt", true)]
    [InlineData("approle", "role_id_file_path", "etc/jwt", false)]
    [InlineData("approle", "secret_id_file_path", "etc/jwt", false)]
    [InlineData("kubernetes", "token_path", "run/secrets/kubernetes.io/serviceaccount/token", true)]
    [InlineData("kubernetes", "token_path", "run/secrets/jwt", false)]
    public void File_must_be_in_a_secret_directory(string type, string key, string path, bool isAllowed) =>
        Assert.Equal(isAllowed, _files.Check(Configure(path, type, key), s_builtIn, s_builtIn) is null);

    [Fact]
    public void Configured_file_is_allowed_and_a_stored_one_only_for_the_same_Vault()
    {
        CAConfiguration known = Configure("etc/jwt"), moved = Configure("etc/jwt", address: "https://other:8200");
        Assert.Null(_files.Check(moved, configured: known, stored: s_builtIn));
        Assert.Null(_files.Check(known, configured: s_builtIn, stored: known));
        Assert.Contains($"{_root}/etc/jwt", _files.Check(moved, configured: s_builtIn, stored: known), StringComparison.Ordinal);
    }

    private CAConfiguration Configure(string path, string type = "jwt", string key = "path", string address = Address)
    {
        Dictionary<string, object?> parameters = new() { ["role"] = "ca", [key] = $"{_root}/{path}" };
        if (key == "secret_id_file_path") parameters["role_id"] = "id";
        var method = new FreeMap([new("Type", type), new("Params", new FreeMap([.. parameters]))]);
        return new CAConfiguration
        {
            Provider = "vault",
            Config = new FreeMap([new("Address", address), new("RootPKIPath", "root"), new("IntermediatePKIPath", "int"), new("AuthMethod", method)]),
        };
    }
}
