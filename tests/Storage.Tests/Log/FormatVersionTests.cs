using Consul.Fast.Storage.Log;

namespace Consul.Fast.Storage.Tests.Log;

public sealed class FormatVersionTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Newer_format_is_rejected_with_both_versions()
    {
        LogFixture.Open(_directory.Path).Dispose();
        File.WriteAllText(_directory.Sub("version"), "8 1f3c07aa 6\n");

        var error = Assert.Throws<DataFormatException>(() => LogFixture.Open(_directory.Path));
        Assert.Equal("data directory was written by a newer version (format 8, this binary supports 7)", error.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("2")]
    [InlineData("2 x")]
    [InlineData("1 00000000")]
    [InlineData("6 1f3c07aa 4")]
    [InlineData("7 1f3c07aa")]
    [InlineData("7 1f3c07aa x")]
    [InlineData("7 1f3c07aa 6")]
    public void Malformed_version_file_is_rejected(string mark)
    {
        File.WriteAllText(_directory.Sub("version"), mark);

        Assert.Throws<DataFormatException>(() => FormatVersion.Check(_directory.Path));
    }

    [Fact]
    public void Log_without_a_version_file_is_rejected()
    {
        LogFixture.Open(_directory.Path).Dispose();
        File.Delete(_directory.Sub("version"));

        Assert.Throws<DataFormatException>(() => LogFixture.Open(_directory.Path));
    }

    [Fact]
    public void Format_version_1_without_a_salt_is_accepted()
    {
        File.WriteAllText(_directory.Sub("version"), "1\n");

        Assert.Equal(0u, FormatVersion.Check(_directory.Path));
    }

    [Theory]
    [InlineData("1\n", 0u, 0, 1, "3 00000000\n")]
    [InlineData("2 1f3c07aa\n", 0x1f3c07aau, 0, 1, "3 1f3c07aa\n")]
    [InlineData("5 1f3c07aa\n", 0x1f3c07aau, 3, 4, "6 1f3c07aa\n")]
    [InlineData("6 1f3c07aa\n", 0x1f3c07aau, 4, 5, "7 1f3c07aa 5\n")]
    [InlineData("7 1f3c07aa 0\n", 0x1f3c07aau, 0, 1, "7 1f3c07aa 1\n")]
    public void State_level_never_lowers_the_format_and_keeps_the_salt(string before, uint salt, int from, int to, string after)
    {
        File.WriteAllText(_directory.Sub("version"), before);
        Assert.Equal(from, FormatVersion.ReadLevel(_directory.Path));

        FormatVersion.WriteLevel(_directory.Path, to);

        Assert.Equal(after, File.ReadAllText(_directory.Sub("version")));
        Assert.Equal((to, salt), (FormatVersion.ReadLevel(_directory.Path), FormatVersion.Check(_directory.Path)));
    }

    [Theory]
    [InlineData("1\n", "7 00000000 0\n")]
    [InlineData("2 1f3c07aa\n", "7 1f3c07aa 0\n")]
    [InlineData("6 1f3c07aa\n", "7 1f3c07aa 4\n")]
    [InlineData("7 1f3c07aa 2\n", "7 1f3c07aa 2\n")]
    public void Raised_format_keeps_the_salt_and_the_level(string before, string after)
    {
        File.WriteAllText(_directory.Sub("version"), before);

        FormatVersion.RaiseForSnapshot(_directory.Path);

        Assert.Equal(after, File.ReadAllText(_directory.Sub("version")));
    }

    [Fact]
    public void New_directory_has_level_0_and_the_newest_format()
    {
        FormatVersion.Check(_directory.Path);

        Assert.Equal(('7', 0), (File.ReadAllText(_directory.Sub("version"))[0], FormatVersion.ReadLevel(_directory.Path)));
    }

    [Fact]
    public void Each_new_directory_gets_its_own_persistent_salt()
    {
        uint salt = FormatVersion.Check(_directory.Sub("a"));

        Assert.Equal(salt, FormatVersion.Check(_directory.Sub("a")));
        Assert.NotEqual(salt, FormatVersion.Check(_directory.Sub("b")));
    }
}
