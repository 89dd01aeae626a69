using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace ActorBroker.Tests.Unit.Hosting;

public sealed partial class ImageTests
{
    /// <summary>All files use the same tag of the container image.</summary>
    [Theory]
    [InlineData("Dockerfile")]
    [InlineData("../docs/how-to/deploy.md")]
    [InlineData("compose.yaml")]
    [InlineData("helm/values.yaml")]
    public void The_tag_of_the_image_is_the_version(string file)
    {
        var version = XDocument.Load(Repository.PathOf("Directory.Build.props")).Descendants("Version").Single().Value;
        var tags = Image().Matches(File.ReadAllText(Repository.PathOf("ops", file))).Select(m => m.Groups[1].Value).ToList();
        Assert.NotEmpty(tags);
        Assert.All(tags, tag => Assert.Equal(version, tag));
    }

    [Fact]
    public void The_Helm_chart_has_the_product_version()
    {
        var version = XDocument.Load(Repository.PathOf("Directory.Build.props")).Descendants("Version").Single().Value;
        var chart = File.ReadAllLines(Repository.PathOf("ops", "helm", "Chart.yaml"));
        Assert.Contains($"version: {version}", chart);
        Assert.Contains($"appVersion: {version}", chart);
    }

    /// <summary>Without ASP.NET Core the executable does not start.</summary>
    [Fact]
    public void The_image_has_the_frameworks_of_the_executable()
    {
        Assert.Contains("Microsoft.AspNetCore.App",
            File.ReadAllText(Repository.PathOf("src", "ActorBroker.Server", "ActorBroker.Server.csproj")), StringComparison.Ordinal);
        Assert.Contains(
            "\nFROM mcr.microsoft.com/dotnet/aspnet:", File.ReadAllText(Repository.PathOf("ops", "Dockerfile")), StringComparison.Ordinal);
    }

    [GeneratedRegex(@"\bactorbroker:(\d+\.\d[\w.-]*)")]
    private static partial Regex Image();
}
