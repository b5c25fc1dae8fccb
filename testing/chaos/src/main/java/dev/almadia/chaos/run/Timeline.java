// SPDX-License-Identifier: Apache-2.0
package dev.almadia.chaos.run;

import com.google.errorprone.annotations.FormatMethod;
import dev.almadia.chaos.workload.Meter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Draws the faults, throughput and latency of a run as SVG. */
final class Timeline {
  private static final int WIDTH = 1_120;
  private static final int LEFT = 64;
  private static final int RIGHT = 12;
  private static final int RATE_TOP = 26;
  private static final int RATE_HEIGHT = 130;
  private static final int LATENCY_TOP = RATE_TOP + RATE_HEIGHT + 34;
  private static final int LATENCY_HEIGHT = 130;
  private static final int HEIGHT = LATENCY_TOP + LATENCY_HEIGHT + 30;

  /** More points than that could not be told apart. */
  private static final int POINTS_MAX = 1_500;

  private static final double LATENCY_MILLIS_MIN = 1;

  /** For the words above the lines. */
  private static final double HEADROOM = 1.2;

  private static final int DECADES = 5;

  /** A moment of the steady load. */
  private record Point(double at, double rate, double medianMillis, double slowestMillis) {}

  private final ChaosReport report;
  private final StringBuilder svg = new StringBuilder();
  private final double lastSecond;

  private Timeline(ChaosReport report) {
    this.report = report;
    this.lastSecond = Math.max(1, report.seconds());
  }

  static String of(ChaosReport report) {
    return new Timeline(report).draw();
  }

  private String draw() {
    add(
        "<svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"faults, throughput and latency over"
            + " time\">\n",
        WIDTH, HEIGHT);
    bands();
    List<List<Point>> lines = lines();
    double rateMax =
        lines.stream().flatMap(List::stream).mapToDouble(Point::rate).max().orElse(1) * HEADROOM
            + 1;
    rateAxis(rateMax);
    latencyAxis();
    timeAxis();
    for (List<Point> line : lines) {
      path("rate", line, point -> rateY(point.rate(), rateMax));
      path("slowest", line, point -> latencyY(point.slowestMillis()));
      path("median", line, point -> latencyY(point.medianMillis()));
    }
    return svg.append("</svg>\n").toString();
  }

  @FormatMethod
  private void add(String format, Object... values) {
    svg.append(String.format(Locale.ROOT, format, values));
  }

  private double x(double second) {
    return LEFT + (WIDTH - LEFT - RIGHT) * Math.min(1, second / lastSecond);
  }

  private static double rateY(double rate, double rateMax) {
    return RATE_TOP + RATE_HEIGHT * (1 - rate / rateMax);
  }

  /** Logarithmic, from 1 ms to 100 s. */
  private static double latencyY(double millis) {
    double decades = Math.log10(Math.max(LATENCY_MILLIS_MIN, millis));
    return LATENCY_TOP + LATENCY_HEIGHT * (1 - Math.min(DECADES, decades) / DECADES);
  }

  private void bands() {
    for (ChaosReport.Episode episode : report.episodes()) {
      for (ChaosReport.Case one : episode.cases()) {
        double width = Math.max(1, x(one.healed()) - x(one.from()));
        add(
            "<rect class=\"fault\" x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\"><title>%s"
                + " (%.0f to %.0f s)</title></rect>\n",
            x(one.from()),
            RATE_TOP,
            width,
            LATENCY_TOP + LATENCY_HEIGHT - RATE_TOP,
            Html.escape(one.text()),
            one.from(),
            one.healed());
      }
      add(
          "<text class=\"small\" x=\"%.1f\" y=\"%d\">%d</text>\n",
          x(episode.from()), RATE_TOP - 8, episode.number());
    }
  }

  /** One line for each episode: between them there is no load. */
  private List<List<Point>> lines() {
    int seconds = report.episodes().stream().mapToInt(episode -> episode.load().size()).sum();
    int together = 1 + seconds / POINTS_MAX;
    List<List<Point>> lines = new ArrayList<>();
    for (ChaosReport.Episode episode : report.episodes()) {
      List<Meter.Second> load = whileDue(episode.load());
      List<Point> line = new ArrayList<>();
      for (int first = 0; first < load.size(); first += together) {
        List<Meter.Second> some = load.subList(first, Math.min(load.size(), first + together));
        line.add(
            new Point(
                episode.from() + some.get(0).second(),
                some.stream().mapToLong(Meter.Second::acknowledged).average().orElse(0),
                some.stream().mapToDouble(Meter.Second::medianMillis).average().orElse(0),
                some.stream().mapToDouble(Meter.Second::slowestMillis).max().orElse(0)));
      }
      lines.add(line);
    }
    return lines;
  }

  /** Without the end, in which nothing is due any more, and the last second, which is none. */
  private static List<Meter.Second> whileDue(List<Meter.Second> load) {
    int end = load.size();
    while (end > 0 && load.get(end - 1).due() == 0) {
      end--;
    }
    return load.subList(0, Math.max(0, end - 1));
  }

  private void path(String kind, List<Point> line, ToDoubleFunction<Point> y) {
    if (line.isEmpty()) {
      return;
    }
    add("<polyline class=\"%s\" points=\"", kind);
    line.forEach(point -> add("%.1f,%.1f ", x(point.at()), y.applyAsDouble(point)));
    add("\"/>\n");
  }

  private void rateAxis(double rateMax) {
    add("<text x=\"%d\" y=\"%d\">records acknowledged per second</text>\n", LEFT, RATE_TOP + 12);
    for (double rate : new double[] {0, Math.floor(rateMax / HEADROOM)}) {
      gridLine(rateY(rate, rateMax), String.format(Locale.ROOT, "%.0f", rate));
    }
  }

  private void latencyAxis() {
    add("<text x=\"%d\" y=\"%d\">latency: median and slowest</text>\n", LEFT, LATENCY_TOP - 8);
    String[] names = {"1 ms", "10 ms", "100 ms", "1 s", "10 s", "100 s"};
    for (int decade = 0; decade <= DECADES; decade++) {
      gridLine(latencyY(Math.pow(10, decade)), names[decade]);
    }
  }

  private void gridLine(double y, String name) {
    add(
        "<line class=\"grid\" x1=\"%d\" x2=\"%d\" y1=\"%.1f\" y2=\"%.1f\"/>"
            + "<text class=\"small\" text-anchor=\"end\" x=\"%d\" y=\"%.1f\">%s</text>\n",
        LEFT, WIDTH - RIGHT, y, y, LEFT - 6, y + 4, name);
  }

  private void timeAxis() {
    double step = 10;
    while (lastSecond / step > 12) {
      step *= step == 10 ? 3 : 2;
    }
    for (double at = 0; at <= lastSecond; at += step) {
      long second = (long) at;
      add(
          "<text class=\"small\" text-anchor=\"middle\" x=\"%.1f\" y=\"%d\">%d:%02d</text>\n",
          x(at), HEIGHT - 8, second / 60, second % 60);
    }
  }
}
