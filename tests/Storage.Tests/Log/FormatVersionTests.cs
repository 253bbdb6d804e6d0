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
        File.WriteAllText(_directory.Sub("version"), "7\n");

        var error = Assert.Throws<DataFormatException>(() => LogFixture.Open(_directory.Path));
        Assert.Equal("data directory was written by a newer version (format 7, this binary supports 6)", error.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("-1")]
    [InlineData("2")]
    [InlineData("2 x")]
    [InlineData("1 00000000")]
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
    [InlineData("1\n", 0u, "3 00000000\n")]
    [InlineData("2 1f3c07aa\n", 0x1f3c07aau, "3 1f3c07aa\n")]
    public void State_level_raises_the_format_and_keeps_the_salt(string before, uint salt, string after)
    {
        File.WriteAllText(_directory.Sub("version"), before);
        Assert.Equal(0, FormatVersion.ReadLevel(_directory.Path));

        FormatVersion.WriteLevel(_directory.Path, 1);

        Assert.Equal(after, File.ReadAllText(_directory.Sub("version")));
        Assert.Equal((1, salt), (FormatVersion.ReadLevel(_directory.Path), FormatVersion.Check(_directory.Path)));
    }

    [Fact]
    public void Each_new_directory_gets_its_own_persistent_salt()
    {
        uint salt = FormatVersion.Check(_directory.Sub("a"));

        Assert.Equal(salt, FormatVersion.Check(_directory.Sub("a")));
        Assert.NotEqual(salt, FormatVersion.Check(_directory.Sub("b")));
    }
}
