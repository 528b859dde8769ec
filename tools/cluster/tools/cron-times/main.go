// cron-times prints the times at which a CronJob would run, by the library of Kubernetes' controller.
// It reads a JSON list of questions, and writes a list of times in milliseconds for each.
// A schedule that the library refuses, or that never runs, has no times.
package main

import (
	"encoding/json"
	"log"
	"os"
	"time"
	_ "time/tzdata"

	"github.com/robfig/cron/v3"
)

type question struct {
	Schedule string
	TimeZone string
	AfterMs  int64
	Count    int
}

func timesOf(asked question) []int64 {
	times := []int64{}
	schedule, err := cron.ParseStandard("TZ=" + asked.TimeZone + " " + asked.Schedule)
	if err != nil {
		return times
	}
	next := schedule.Next(time.UnixMilli(asked.AfterMs))
	for ; !next.IsZero() && len(times) < asked.Count; next = schedule.Next(next) {
		times = append(times, next.UnixMilli())
	}
	return times
}

func main() {
	var questions []question
	if err := json.NewDecoder(os.Stdin).Decode(&questions); err != nil {
		log.Fatal(err)
	}
	answers := [][]int64{}
	for _, asked := range questions {
		answers = append(answers, timesOf(asked))
	}
	if err := json.NewEncoder(os.Stdout).Encode(answers); err != nil {
		log.Fatal(err)
	}
}
