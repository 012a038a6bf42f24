package dev.sluice.benchmarks.large;

import dev.sluice.benchmarks.measure.Output;
import dev.sluice.benchmarks.measure.Samples;
import java.math.BigDecimal;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;

/** Draws read latency through a load as SVG. Each store has a panel, and all panels have the same scales. */
final class LatencyPlot {
    private static final int WIDTH = 760;
    private static final int LEFT = 70;
    private static final int RIGHT = WIDTH - 20;
    private static final int TOP = 60;
    private static final int PANEL_HEIGHT = 150;
    private static final int PANEL_DISTANCE = PANEL_HEIGHT + 54;
    private static final String P50_COLOR = "#0072b2";
    private static final String P99_COLOR = "#d55e00";

    private final StringBuilder svg = new StringBuilder();
    private final double firstSecond;
    private final double lastSecond;

    /** The latency axis spans these powers of ten, in milliseconds. */
    private final int lowestPower;

    private final int highestPower;

    private LatencyPlot(List<LoadTimeline.Interval> all) {
        DoubleSummaryStatistics seconds =
                all.stream().mapToDouble(LoadTimeline.Interval::second).summaryStatistics();
        DoubleSummaryStatistics powers = all.stream()
                .flatMapToDouble(each ->
                        DoubleStream.of(each.reads().p50Ms(), each.reads().p99Ms()))
                .map(Math::log10)
                .summaryStatistics();
        firstSecond = Math.floor(seconds.getMin());
        lastSecond = Math.ceil(seconds.getMax());
        lowestPower = (int) Math.floor(powers.getMin());
        highestPower = (int) Math.floor(powers.getMax()) + 1;
    }

    static String svg(String title, List<LoadTimeline> stores) {
        return new LatencyPlot(stores.stream()
                        .flatMap(store -> store.intervals().stream())
                        .toList())
                .draw(title, stores);
    }

    private String draw(String title, List<LoadTimeline> stores) {
        int height = TOP + stores.size() * PANEL_DISTANCE;
        add(
                "<svg xmlns='http://www.w3.org/2000/svg' width='%1$d' height='%2$d' viewBox='0 0 %1$d %2$d'"
                        + " font-family='sans-serif' font-size='13'>",
                WIDTH, height);
        add("<rect width='100%%' height='100%%' fill='white'/>");
        add("<text x='%d' y='22'>%s</text>", LEFT, title);
        add(
                "<text x='%d' y='%d' text-anchor='end' font-weight='bold'><tspan fill='%s'>— p99</tspan>"
                        + "<tspan dx='16' fill='%s'>— p50</tspan></text>",
                RIGHT, TOP - 8, P99_COLOR, P50_COLOR);
        for (int i = 0; i < stores.size(); i++) {
            add("<g transform='translate(0 %d)'>", TOP + i * PANEL_DISTANCE);
            drawPanel(stores.get(i));
            add("</g>");
        }
        add(
                "<text x='%d' y='%d' text-anchor='middle'>time since the start of the load, s</text>",
                (LEFT + RIGHT) / 2, height - 12);
        add(
                "<text transform='translate(20 %d) rotate(-90)' text-anchor='middle'>read latency, ms (log scale)</text>",
                height / 2);
        add("</svg>");
        return svg.toString();
    }

    private void drawPanel(LoadTimeline store) {
        add(
                "<text x='%d' y='-8'><tspan font-weight='bold'>%s</tspan>: load of %.1f s (shaded)</text>",
                LEFT, store.name(), store.loadSeconds());
        add(
                "<rect x='%.1f' width='%.1f' height='%d' fill='#e8e8e8'/>",
                x(0), x(store.loadSeconds()) - x(0), PANEL_HEIGHT);
        for (int power = lowestPower; power <= highestPower; power++) {
            BigDecimal ms = BigDecimal.ONE.scaleByPowerOfTen(power);
            double y = y(ms.doubleValue());
            add("<path d='M%d %.1fH%d' stroke='#ccc'/>", LEFT, y, RIGHT);
            add("<text x='%d' y='%.1f' text-anchor='end'>%s</text>", LEFT - 8, y + 4, ms.toPlainString());
        }
        // At most 12 steps, each a multiple of 5 s.
        int step = 5 * (int) Math.ceil((lastSecond - firstSecond) / 60);
        for (int second = (int) firstSecond / step * step; second <= lastSecond; second += step) {
            add("<path d='M%.1f %dv5' stroke='#888'/>", x(second), PANEL_HEIGHT);
            add("<text x='%.1f' y='%d' text-anchor='middle'>%d</text>", x(second), PANEL_HEIGHT + 19, second);
        }
        drawLine(store, Samples.Figures::p50Ms, P50_COLOR);
        drawLine(store, Samples.Figures::p99Ms, P99_COLOR);
    }

    private void drawLine(LoadTimeline store, ToDoubleFunction<Samples.Figures> ms, String color) {
        StringJoiner points = new StringJoiner(" ");
        for (LoadTimeline.Interval each : store.intervals()) {
            points.add(Output.text("%.1f,%.1f", x(each.second()), y(ms.applyAsDouble(each.reads()))));
        }
        add("<polyline fill='none' stroke='%s' stroke-width='2' stroke-linejoin='round' points='%s'/>", color, points);
    }

    private double x(double second) {
        return LEFT + (RIGHT - LEFT) * (second - firstSecond) / (lastSecond - firstSecond);
    }

    private double y(double ms) {
        return PANEL_HEIGHT * (highestPower - Math.log10(ms)) / (highestPower - lowestPower);
    }

    private void add(String format, Object... arguments) {
        svg.append(Output.text(format, arguments)).append('\n');
    }
}
